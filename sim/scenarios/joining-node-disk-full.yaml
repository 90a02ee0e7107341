about: |-
  Given a new node whose disk is full,
  when a machine is lost permanently, and later another one,
  then the missing replicas were created on nodes with free space, and all partitions accept writes as before.
defaults: bare
nodes: 5
joiners: [node5]
replicas: 3
partitions: 8
tuning: {replace-after: 2s}
clients: {rate: 30/s, retries: 2}
steps:
  - {at: 1s, disk: {node: node5, fault: out-of-space, for: 45s}}
  - {at: 2s, start: node5}
  - {at: 8s, crash: node4}
  - {at: 30s, crash: node3}
  - {at: 32s, set: {key: a, value: v, through: node1, answer: ok}}
  - {at: 32s, set: {key: b, value: v, through: node1, answer: ok}}
  - {at: 32s, set: {key: c, value: v, through: node1, answer: ok}}
  - {at: 32s, set: {key: d, value: v, through: node1, answer: ok}}
  - {at: 32s, set: {key: e, value: v, through: node1, answer: ok}}
  - {at: 32s, set: {key: f, value: v, through: node1, answer: ok}}
duration: 50s
expect: {lost: [node4, node3]}
