about: |-
  Given one node with partitions: auto under load,
  when two more nodes join, then a fourth, and then nine more,
  then it keeps one partition for three members, splits into 4 for four and into 16 for 13, and balances by itself.
defaults: bare
nodes: 13
auto: true
replicas: 3
joiners: [node2, node3, node4, node5, node6, node7, node8, node9, node10, node11, node12, node13]
tuning: {split-after: 3s, heartbeat: 200ms}
clients: {rate: 10/s, keys: 50, retries: 2}
steps:
  - {at: 0s, start: node2}
  - {at: 0s, start: node3}
  - {at: 7s, check: {partitions: 1}}
  - {at: 7s, start: node4}
  - {at: 9500ms, check: {partitions: 1}}
  - {at: 10s, check: {partitions: 4, within: 8s}}
  - {at: 18s, start: node5}
  - {at: 18s, start: node6}
  - {at: 18s, start: node7}
  - {at: 18s, start: node8}
  - {at: 18s, start: node9}
  - {at: 18s, start: node10}
  - {at: 18s, start: node11}
  - {at: 18s, start: node12}
  - {at: 18s, start: node13}
  - {at: 20s, check: {partitions: 16, within: 10s}}
duration: 30s
expect: {acknowledged-min: 100}
