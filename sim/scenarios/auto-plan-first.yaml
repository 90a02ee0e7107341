about: |-
  Given an automatic plan that is in the coordinator's log, but not committed yet,
  when a node wants to record the first untagged transaction, which the coordinator's map still allows,
  then the flag is rejected when it is applied, and the cluster splits.
nodes: 4
auto: true
replicas: 3
joiners: [node4]
tuning: {split-after: 3s, heartbeat: 200ms}
disk: 20ms..30ms
steps:
  - {at: 0s, start: node4}
  - {on: map-scale-appended, record-untagged: it}
  - {at: 3s, check: {partitions: 16, within: 12s}}
duration: 15s
