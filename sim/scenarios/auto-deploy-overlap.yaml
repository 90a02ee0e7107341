about: |-
  Given three nodes with partitions: auto, which have been running for longer than split-after,
  when each is replaced by a new one, so that four members run most of the time, but no old and new one overlap for that long,
  then the cluster keeps its one partition.
defaults: bare
nodes: 6
auto: true
replicas: 3
joiners: [node4, node5, node6]
tuning: {split-after: 8s, heartbeat: 200ms}
clients: {rate: 5/s, retries: 2}
steps:
  - {at: 9s, start: node4}
  - {at: 15s, leave: node3}
  - {at: 16s, start: node5}
  - {at: 22s, leave: node2}
  - {at: 23s, start: node6}
  - {at: 29s, leave: node1}
  - {at: 40s, check: {partitions: 1}}
duration: 41s
