about: |-
  Given four nodes and three replicas, some of them on a disk that can no longer be read,
  when partitions are merged, for which all replicas have to respond,
  then other nodes have got these replicas meanwhile, and the plan waits for nothing.
defaults: bare
nodes: 4
replicas: 3
partitions: 4
tuning: {replace-after: 1s, plan-patience: 5s}
clients: {rate: 50/s, sets: 1, gets: 4, deletes: 0}
steps:
  - {at: 2s, disk: {node: node2, fault: read-error, for: 60s}}
  - {at: 20s, scale: 1}
  - {at: 20s, check: {partitions: 1, within: 20s}}
duration: 45s
