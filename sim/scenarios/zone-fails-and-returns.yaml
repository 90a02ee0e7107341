about: |-
  Given five nodes in three zones, with the masters in zone a,
  when zone a is down until its replicas are rebuilt elsewhere, and later a node restarts in another zone,
  then writes continue, the replicas are spread again, and the masters return.
nodes: 5
partitions: 2
replicas: 3
zones: {node1: {zone: a, prefers: a}, node2: a, node3: b, node4: b, node5: c}
tuning: {replace-after: 2s}
clients: 10/s
duration: 25s
steps:
  - {at: 2s, crash: {node: node1, restart: 15s}}
  - {at: 2s, crash: {node: node2, restart: 15s}}
  - {at: 7s, set: {key: without-a, value: written, through: node5, answer: ok}}
  - {at: 22s, rezone: {node: node4, zone: c}}
