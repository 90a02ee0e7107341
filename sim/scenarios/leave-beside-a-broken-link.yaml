about: |-
  Given five nodes, where one node is master of some partitions but can never reach the coordinator,
  when a member leaves, so that each partition needs three of the remaining four, and then a plan is requested through that node,
  then both succeed: another member relays between the two.
defaults: bare
nodes: 5
replicas: 3
partitions: 8
tuning: {replace-after: 1s}
circuit-relay: true
clients: 10/s
steps:
  - {at: 3s, cut-one-way: {from: [node1], to: [node2]}}
  - {at: 3s, cut-one-way: {from: [node2], to: [node1]}}
  - {at: 10s, leave: {node: node5, through: node1}}
  - {at: 30s, check: {stopped: node5}}
  - {at: 30s, scale: {partitions: 16, through: node1}}
  - {at: 31s, check: {partitions: 16, within: 30s}}
duration: 62s
