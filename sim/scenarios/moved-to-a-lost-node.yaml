about: |-
  Given partitions with a single replica, one of which is being moved to a new node,
  when the new node is lost before it has the data,
  then all nodes still find the node that has the data.
defaults: bare
nodes: 4
joiners: [node4]
replicas: 1
partitions: 4
tuning: {replace-after: 50s}
clients: {rate: 30/s}
steps:
  - {at: 2s, start: node4}
  - {on: map-place-committed, from: 2s, lose: node4}
  - {at: 8s, crash-all: {loses: nothing, restart: 100ms}}
duration: 12s
