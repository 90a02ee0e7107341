about: |-
  Given a voter that was down during a split, and a new partition whose move from that voter to another node is stuck,
  when a second voter crashes, and the first comes back and skips the split through a snapshot,
  then it votes in the new partition, although it never had a replica of it and the map places none on it.
nodes: 4
replicas: 3
partitions: 1
tuning: {log-retain: 1B, log-min: 1B}
clients: {rate: 30/s}
steps:
  - {at: 0s, crash: {node: node3, loses: nothing}}
  - {at: 0s, scale: {partitions: 2, through: node1}}
  - {on: installing, node: node4, crash: node4}
  - {at: 2s, crash: node2}
  - {at: 2s, start: node3}
  - {at: 4s, check: {one-master: 1, within: 4s}}
duration: 8s
