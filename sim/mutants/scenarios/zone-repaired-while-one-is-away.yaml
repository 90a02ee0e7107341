about: |-
  Given six nodes in three zones, of which node6 is down but expected back,
  when node3 fails, and is told to leave,
  then its replicas go to node4, the other node of its zone.
defaults: bare
nodes: 6
partitions: 4
replicas: 3
zones: {node1: a, node2: a, node3: b, node4: b, node5: c, node6: c}
clients: {rate: 10/s}
duration: 14s
steps:
  - {at: 1s, crash: node6}
  - {at: 1s, crash: node3}
  - {at: 9s, leave: {node: node3, through: node2}}
