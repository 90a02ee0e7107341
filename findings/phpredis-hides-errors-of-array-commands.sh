#!/usr/bin/env bash
# phpredis 5.3.7 with Redis 7.2.8: the same error raises an exception from LPOP, but only returns false from commands
# whose reply is an array. Their readers never look at the error's code, so no code that a server chooses changes that.
# We had expected the code alone to decide. NOREPLICAS stands for OOM here, because Redis allows pops without memory.
# Needs micromamba, and Debian 12's php-cli and php-redis.
set -euo pipefail
[ "$(php -r 'echo phpversion("redis");')" = 5.3.7 ] || { echo 'this needs phpredis 5.3.7'; exit 2; }
work=$(mktemp -d)
trap 'kill "${pid:-}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT
cd "$work"
micromamba create -y -q -p "$work/redis" -c conda-forge redis-server=7.2.8 >/dev/null
redis/bin/redis-server --port 0 --unixsocket "$work/socket" --save '' --min-replicas-to-write 1 >/dev/null &
pid=$!
until redis/bin/redis-cli -s socket ping >/dev/null 2>&1; do sleep 0.1; done
seen=$(php <<'PHP'
<?php
$calls = ['lPop' => ['a'], 'xAdd' => ['a', '*', ['f' => 1]], 'sort' => ['a', ['store' => 'b']], 'blPop' => ['a', 1],
  'sPop' => ['a', 2], 'zPopMin' => ['a'], 'xReadGroup' => ['g', 'c', ['a' => '>']]];
foreach ($calls as $name => $arguments) {
  $redis = new Redis();
  $redis->connect(getcwd() . '/socket');
  try { $result = json_encode($redis->$name(...$arguments)); } catch (RedisException) { $result = 'raised'; }
  echo "$name: $result ", strtok($redis->getLastError(), ' '), "\n";
}
PHP
)
echo "$seen"
[ "$seen" = "lPop: raised NOREPLICAS
xAdd: raised NOREPLICAS
sort: raised NOREPLICAS
blPop: false NOREPLICAS
sPop: false NOREPLICAS
zPopMin: false NOREPLICAS
xReadGroup: false NOREPLICAS" ] || { echo 'the behaviour has changed'; exit 1; }
# That output was seen on 31 December 2026, Debian 12.
