about: |-
  Given a new member that is receiving its first snapshot,
  when it loses power in the middle, twice, and right after the end,
  then it starts over, never serves or votes with an incomplete state, and catches up.
defaults: bare
joiners: [node3]
replicas: 3
tuning: {log-retain: 1B, log-min: 1B}
disk: 200us..2ms
clients: {rate: 200/s, keys: 300}
steps:
  - {at: 6s, start: node3}
  - {on: installing, partition: 0, node: node3, nth: 1, delay: 3ms, crash: {node: node3, loses: tail, restart: 50ms}}
  - {on: installing, partition: 0, node: node3, nth: 2, delay: 100us, crash: {node: node3, loses: nothing, restart: 1s}}
  - {on: installed, partition: 0, node: node3, nth: 1, crash: {node: node3, loses: everything, restart: 2s}}
  - at: 14s
    check: {caught-up: 0, within: 15s}
duration: 30s
