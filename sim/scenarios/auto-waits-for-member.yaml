about: |-
  Given five members with partitions: auto, of which four have been running for split-after,
  when the fifth is down and expected back,
  then the cluster splits only after it has returned.
defaults: bare
nodes: 5
auto: true
replicas: 3
joiners: [node4, node5]
tuning: {split-after: 5s, heartbeat: 200ms}
steps:
  - {at: 0s, start: node4}
  - {at: 0s, start: node5}
  - {at: 3s, stop: node5}
  - {at: 13s, check: {partitions: 1}}
  - {at: 13s, start: node5}
  - {at: 14s, check: {partitions: 4, within: 8s}}
duration: 22s
