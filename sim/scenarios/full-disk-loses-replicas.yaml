about: |-
  Given four nodes and three replicas, one of them on a disk that stays full,
  when the disk of another replica fills up later,
  then the first has moved to the node with free space meanwhile, and writes continue.
nodes: 4
replicas: 3
tuning: {replace-after: 1s}
clients: 10/s
steps:
  - {at: 2s, check: {master: node1, partition: 0, within: 5s}}
  - {at: 3s, disk: {node: node2, fault: full, for: 13s}}
  - {at: 12s, disk: {node: node3, fault: full, for: 4s}}
  - {at: 14s, set: {key: a, value: v, through: node1, answer: ok}}
duration: 17s
