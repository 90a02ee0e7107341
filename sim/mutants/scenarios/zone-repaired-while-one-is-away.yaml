about: |-
  Given six nodes in three zones, of which node5 is down but expected back,
  when node3 leaves,
  then its replicas go to node4, the other node of its zone.
nodes: 6
partitions: 4
replicas: 3
zones: {node1: a, node2: a, node3: b, node4: b, node5: c, node6: c}
duration: 20s
steps:
  - {at: 1s, crash: node5}
  - {at: 9s, leave: {node: node3, through: node2}}
