about: |-
  Given a cluster that began as three nodes on one machine, when a node joins on each of two other machines,
  then every partition and the map get a replica on both, and the loss of a machine loses no write.
defaults: bare
nodes: 5
partitions: 2
replicas: 3
joiners: [node4, node5]
zones:
  node1: {machine: x}
  node2: {machine: x}
  node3: {machine: x}
  node4: {machine: y}
  node5: {machine: z}
steps:
  - {at: 1s, start: node4}
  - {at: 1s, start: node5}
duration: 4s
