about: |-
  Given a fourth member that has almost been running for split-after,
  when the coordinator is paused, so that another node takes over for a while,
  then the timers restart, and the cluster splits only a full split-after later.
defaults: bare
nodes: 4
auto: true
replicas: 3
joiners: [node4]
tuning: {split-after: 10s, heartbeat: 200ms}
steps:
  - {at: 0s, start: node4}
  - {at: 6s, pause: {node: coordinator, for: 3s}}
  - {at: 16500ms, check: {partitions: 1}}
  - {at: 17s, check: {partitions: 4, within: 15s}}
duration: 32s
