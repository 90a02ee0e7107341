about: |-
  Given six nodes in three zones, one of them slow, when partitions merge, so that several voters of a group move at once,
  then no step gives one zone a majority of the voters.
defaults: bare
nodes: 6
partitions: 4
replicas: 3
zones: {node1: a, node2: b, node3: c, node4: a, node5: b, node6: c}
slowness: {node2: 200}
steps:
  - {at: 4s, scale: 1}
duration: 12s
