about: |-
  Given six nodes, where the master of some partitions never reaches the coordinator,
  when a member leaves, and a plan starts after that,
  then both complete: that master's reports arrive over a relayed connection.
defaults: bare
nodes: 6
replicas: 3
partitions: 8
tuning: {replace-after: 1s}
circuit-relay: true
clients: 10/s
steps:
  - {at: 3s, cut-one-way: {from: [node1], to: [node2]}}
  - {at: 3s, cut-one-way: {from: [node2], to: [node1]}}
  - {at: 10s, leave: {node: node5, through: node3}}
  - {at: 30s, check: {stopped: node5}}
  - {at: 30s, scale: {partitions: 16, through: node3}}
  - {at: 31s, check: {partitions: 16, within: 30s}}
duration: 62s
