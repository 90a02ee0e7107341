#!/usr/bin/env bash
# redis-py 7.4.0: with `protocol=3` in `sentinel_kwargs`, `discover_master` raises KeyError against Redis' own Sentinel (8.8.0).
# In RESP3 the Sentinel describes a master as a map, and the client reads that as the flat list of RESP2.
# We had expected the option to work as it does for any other connection, and now warn of it (docs/how-to/redis-failover.md).
# Needs micromamba.
set -euo pipefail
work=$(mktemp -d)
pids=()
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT
cd "$work"
micromamba create -y -q -p "$work/env" -c conda-forge redis-py=7.4.0 redis-server=8.8.0 >/dev/null
read -r master sentinel < <(env/bin/python -c '
import socket
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(2)]
print(*(each.getsockname()[1] for each in sockets))')
env/bin/redis-server --bind 127.0.0.1 --port "$master" --save '' >/dev/null &
pids+=($!)
printf 'bind 127.0.0.1\nport %s\nsentinel monitor shop 127.0.0.1 %s 1\n' "$sentinel" "$master" > sentinel.conf
env/bin/redis-server sentinel.conf --sentinel >/dev/null &
pids+=($!)
until env/bin/redis-cli -p "$sentinel" ping >/dev/null 2>&1; do sleep 0.1; done
cat > look.py <<'EOF'
import sys
from redis.sentinel import Sentinel

for protocol in (2, 3):
    sentinel = Sentinel([("127.0.0.1", int(sys.argv[1]))], sentinel_kwargs={"protocol": protocol})
    try:
        print(f"protocol {protocol}: the master is at", sentinel.discover_master("shop")[0])
    except Exception as error:
        print(f"protocol {protocol}: {error!r}")
EOF
seen=$(timeout 60 env/bin/python look.py "$sentinel")
echo "$seen"
[ "$seen" = "protocol 2: the master is at 127.0.0.1
protocol 3: KeyError('name')" ] || { echo 'the behaviour has changed'; exit 1; }
# Output seen on 30 December 2026, Debian 12:
#   protocol 2: the master is at 127.0.0.1
#   protocol 3: KeyError('name')
