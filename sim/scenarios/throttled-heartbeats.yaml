about: |-
  Given a busy master that replicates to twelve peers, and an election timeout of only six heartbeat intervals,
  when it throttles its heartbeats, and its process pauses for less than half an election timeout,
  then no slave replaces it.
defaults: bare
nodes: 13
partitions: 8
groups:
  - [node1, node2, node3]
  - [node1, node4, node5]
  - [node1, node6, node7]
  - [node1, node8, node9]
  - [node1, node10, node11]
  - [node1, node12, node13]
tuning: {election-timeout-min: 600ms, election-timeout-max: 700ms}
clients: {rate: 50/s, keys: 64}
steps:
  - {at: 1s, pause: {node: node1, for: 280ms}}
  - {at: 1800ms, pause: {node: node1, for: 280ms}}
  - {at: 2600ms, pause: {node: node1, for: 280ms}}
duration: 3500ms
expect: {master-changes-max: 0, acknowledged-min: 60}
