about: |-
  Given an automatic plan that has begun to split,
  when two of the three replicas are down for much longer than a plan may stall,
  then the plan is not reverted, and ends once they are back.
defaults: bare
nodes: 6
auto: true
replicas: 3
joiners: [node4, node5, node6]
tuning: {split-after: 5s, plan-patience: 2s, heartbeat: 200ms}
steps:
  - {at: 0s, start: node4}
  - {at: 0s, start: node5}
  - {at: 0s, start: node6}
  - {on: map-split-committed, crash: {node: node2, restart: 10s}}
  - {on: map-split-committed, crash: {node: node3, restart: 10s}}
  - {at: 10s, check: {partitions: 4, within: 20s}}
duration: 30s
