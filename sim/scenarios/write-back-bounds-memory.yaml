about: |-
  Given a node with many partitions and little memory,
  when clients write to all of them, so that none reaches a limit of its own,
  then the dirty records stay within the budget of the node.
defaults: bare
nodes: 1
partitions: 16
tuning: {log-memory: 32kB, log-min: 1MB, lazy-flush: 4s}
clients: {rate: 500/s, keys: 1000, sets: 1, deletes: 0, gets: 0}
steps:
  - {at: 400ms, check: {unstored-max: 1500B}}
  - {at: 700ms, check: {unstored-max: 1500B}}
duration: 800ms
