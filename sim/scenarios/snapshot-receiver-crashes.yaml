about: |-
  Given a slave that is installing a snapshot,
  when it loses power in the middle, twice, and right after the end,
  then it starts over, never serves or votes with an incomplete state, and catches up.
defaults: bare
tuning: {log-retain: 1B, log-min: 1B}
disk: 200us..2ms
clients: {rate: 200/s, keys: 300}
steps:
  - {at: 1s, crash: {node: node3, loses: everything}}
  - {at: 6s, start: node3}
  - {on: installing, partition: 0, node: node3, from: 6s, crash: {node: node3, loses: everything, restart: 1s}}
  - {on: installing, partition: 0, node: node3, from: 7s, delay: 300us, crash: {node: node3, loses: tail, restart: 1ms}}
  - {on: installed, partition: 0, node: node3, from: 6s, crash: {node: node3, loses: everything, restart: 2s}}
  - at: 14s
    check: {caught-up: 0, within: 15s}
duration: 30s
