#!/usr/bin/env bash
# Redis 7.2.8: a SORT of valid numbers fails if the command before it was refused for a number out of range, on another
# key. 8.8.0 sorts both times. Probably SORT looks at an `errno` that it has not cleared.
# We had expected a refused command to leave nothing behind, and met this when we compared random commands with Redis.
# Needs micromamba.
set -euo pipefail
work=$(mktemp -d)
pids=()
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT
cd "$work"
seen=''
for version in 7.2.8 8.8.0; do
  micromamba create -y -q -p "$work/$version" -c conda-forge "redis-server=$version" >/dev/null
  "$version/bin/redis-server" --port 0 --unixsocket "$work/$version.socket" --save '' >/dev/null &
  pids+=($!)
  ask() { "$version/bin/redis-cli" -s "$work/$version.socket" "$@" | tr -s '\n' ' '; }
  until ask ping >/dev/null 2>&1; do sleep 0.1; done
  ask rpush list 2.5 1.5 >/dev/null
  # In one MULTI, so that no system call comes between the two.
  after=$(printf 'multi\nzadd scores 1e400 a\nsort list\nexec\n' | ask)
  seen+="$version alone: $(ask sort list)| after the error: ${after#*valid float }|"$'\n'
done
echo -n "$seen"
[ "$seen" = "7.2.8 alone: 1.5 2.5 | after the error: ERR One or more scores can't be converted into double |
8.8.0 alone: 1.5 2.5 | after the error: 1.5 2.5 |
" ] || { echo 'the behaviour has changed'; exit 1; }
# Output seen on 30 December 2026, Debian 12:
#   7.2.8 alone: 1.5 2.5 | after the error: ERR One or more scores can't be converted into double |
#   8.8.0 alone: 1.5 2.5 | after the error: 1.5 2.5 |
