about: |-
  Given two homes with four nodes each, and two public nodes that come last in the map,
  when each hidden node has more neighbours at home than it can have relays,
  then all find a public node, one node may fail, and they find the other when their relay is killed.
defaults: bare
nodes: 10
replicas: 3
steps:
  - {at: 0s, homes: [[node1, node2, node3, node4], [node5, node6, node7, node8]]}
duration: 5s
