about: |-
  Given a node with many partitions and little memory,
  when clients write to all of them, so that none reaches a limit of its own,
  then the logs, which a start would apply again, stay within the budget of the node.
defaults: bare
nodes: 1
partitions: 16
tuning: {log-memory: 32kB, log-min: 1B, lazy-flush: 4s}
clients: {rate: 500/s, keys: 1000, sets: 1, deletes: 0, gets: 0}
steps:
  - {at: 700ms, check: {log-max: 48kB}}
  - {at: 1s, check: {log-max: 48kB}}
duration: 1100ms
