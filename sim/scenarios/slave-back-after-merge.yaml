about: |-
  Given a slave that is away for so long that partitions merged without it,
  when it is back and the master is lost at once,
  then it uses none of its old data, receives the state again, and no write is lost.
defaults: bare
partitions: 4
tuning: {plan-patience: 10s, replace-after: 3s}
clients: {rate: 50/s, keys: 30, retries: 3}
steps:
  - {at: 1s, crash: node2}
  - {at: 2s, scale: 1}
  - {at: 2s, check: {partitions: 1, within: 20s}}
  - {on: map-finish-committed, delay: 200ms, start: node2}
  - {on: map-finish-committed, delay: 400ms, crash: {node: master of 0, restart: 2s}}
duration: 25s
