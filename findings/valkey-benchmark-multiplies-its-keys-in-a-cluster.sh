#!/usr/bin/env bash
# valkey-benchmark 9.1.0: `-r N` writes N keys, but with `--cluster` up to 16,384 × N, because each pipeline also draws a
# random hash tag. We had expected the same number of keys in both modes. So a run with `-r 10000` overwrites keys on one
# server, but mostly creates keys on a cluster. `--cluster -r 1` compares with `-r 16384`.
# Needs micromamba, and the ports 7101 to 7103 and 17101 to 17103.
set -euo pipefail
work=$(mktemp -d)
pids=()
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT
cd "$work"
micromamba create -y -q -p "$work/valkey" -c conda-forge valkey-server=9.1.0 >/dev/null
PATH=$work/valkey/bin:$PATH
ports=(7101 7102 7103)
for port in "${ports[@]}"; do
  valkey-server --bind 127.0.0.1 --port "$port" --cluster-enabled yes --cluster-config-file "$port.conf" --save '' >/dev/null &
  pids+=($!)
  until valkey-cli -p "$port" ping >/dev/null 2>&1; do sleep 0.1; done
done
valkey-cli --cluster create "${ports[@]/#/127.0.0.1:}" --cluster-yes >/dev/null
for port in "${ports[@]}"; do
  until valkey-cli -p "$port" cluster info | grep -q cluster_state:ok; do sleep 0.1; done
done
valkey-server --port 0 --unixsocket "$work/socket" --save '' >/dev/null &
pids+=($!)
until valkey-cli -s socket ping >/dev/null 2>&1; do sleep 0.1; done

load=(-t set -r 2 -n 1000000 -P 64 -q)
valkey-benchmark -s socket "${load[@]}" >/dev/null
valkey-benchmark -p 7101 --cluster "${load[@]}" >/dev/null
total=0
for port in "${ports[@]}"; do total=$((total + $(valkey-cli -p "$port" dbsize))); done
alone=$(valkey-cli -s socket dbsize)
echo "keys after -r 2: $alone on one server, $total on a cluster"
[ "$alone" = 2 ] && [ "$total" -gt 16384 ] && [ "$total" -le 32768 ] || { echo 'the behaviour has changed'; exit 1; }
# Seen on 4 January 2027: "keys after -r 2: 2 on one server, 20068 on a cluster".
