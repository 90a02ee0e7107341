about: |-
  Given a member without a replica that does not get the new map,
  when the only partition splits, and the member keeps sending it transactions that span buckets,
  then the left half rejects them, even those that only read.
nodes: 4
replicas: 1
store: {workloads: [untagged, transactions], rate: 60/s}
duration: 1s
steps:
  - {at: 300ms, lose-frames: {to: node4, channel: cluster, for: 700ms}}
  - {at: 310ms, scale: {partitions: 2, through: node1}}
