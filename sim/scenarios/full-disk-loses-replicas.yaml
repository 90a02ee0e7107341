about: |-
  Given four nodes and three replicas, one of them on a disk that stays full,
  when another of the three machines is lost later,
  then the replica has moved to the node with free space meanwhile, and writes continue.
nodes: 4
replicas: 3
tuning: {replace-after: 1s}
clients: 10/s
steps:
  - {at: 2s, check: {master: node1, partition: 0, within: 5s}}
  - {at: 3s, disk: {node: node2, fault: full, for: 21s}}
  - {at: 15s, crash: node3}
  - {at: 20s, set: {key: a, value: v, through: node1, answer: ok}}
duration: 25s
expect: {lost: [node3]}
