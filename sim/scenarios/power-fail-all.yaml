about: |-
  Given a cluster under load,
  when all nodes lose power at once, right after a write was acknowledged, and restart in any order,
  then every acknowledged write is there.
partitions: 4
disk: 100us..3ms
clients: {rate: 300/s, keys: 20}
steps:
  - {on: write-succeeded, nth: 100, crash-all: {loses: everything, restart: 100ms}}
  - {on: write-succeeded, nth: 400, crash-all: {loses: everything, restart: 1s}}
  - {on: write-succeeded, nth: 600, crash-all: {loses: tail, restart: 1ms}}
  - at: 10s
    check: {one-master: 0, within: 10s}
duration: 15s
expect: {acknowledged-min: 500}
