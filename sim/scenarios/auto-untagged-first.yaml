about: |-
  Given a cluster with partitions: auto whose split is about to be due,
  when the first untagged transaction is recorded, and the disks take long to commit that,
  then the cluster keeps its one partition.
nodes: 4
auto: true
replicas: 3
joiners: [node4]
tuning: {split-after: 3s, heartbeat: 200ms}
steps:
  - {at: 0s, start: node4}
  - {at: 3s, disk: {node: node2, fault: slow, factor: 2000, for: 3s}}
  - {at: 3s, disk: {node: node3, fault: slow, factor: 2000, for: 3s}}
  - {at: 3s, record-untagged: node4}
  - {at: 12s, check: {partitions: 1}}
duration: 13s
