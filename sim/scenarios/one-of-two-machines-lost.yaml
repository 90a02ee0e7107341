about: |-
  Given two nodes on one machine and a third on another, and writes that have continued while the third was down,
  when it is back but slow, and the first machine is lost just after a write, and an operator recovers the cluster,
  then the third node has that write.
defaults: bare
nodes: 3
replicas: 3
zones:
  node1: {machine: x}
  node2: {machine: x}
  node3: {machine: y}
steps:
  - {at: 1s, crash: node3}
  - {at: 1100ms, set: {key: a, value: v, through: node1, timeout: 300ms, answer: ok}}
  - {at: 2s, start: node3}
  - {at: 5s, disk: {node: node3, fault: stall, for: 3s}}
  - {at: 5s, set: {key: b, value: v, through: node1, timeout: 1500ms, answer: ok}}
  - {at: 6500ms, set: {key: c, value: v, through: node1, timeout: 100ms, answer: ok}}
  - {at: 10s, check: {master: node1}}
  - {at: 10s, lose-frames: {to: node3, channel: replication, for: 300ms}}
  - {at: 10s, set: {key: k, value: v, through: node1, answer: ok}}
  - {on: write-succeeded, from: 10s, recover: [node1, node2]}
  - {at: 12s, get: {key: k, through: node3, timeout: 20s, answer: "value:v"}}
duration: 30s
