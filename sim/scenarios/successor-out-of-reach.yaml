about: |-
  Given five nodes and three replicas,
  when a machine is lost, and the node that should take over runs but can never reach the masters,
  then another node takes over, and another machine can be lost.
defaults: bare
nodes: 5
replicas: 3
tuning: {replace-after: 1s}
steps:
  - {at: 2s, cut-one-way: {from: [node2, node3], to: [node4]}}
  - {at: 2s, cut-one-way: {from: [node4], to: [node2, node3]}}
  - {at: 3s, crash: node1}
  - {at: 30s, crash: node2}
  - {at: 34s, set: {key: a, value: v, through: node3, answer: ok}}
duration: 40s
expect: {lost: [node1, node2]}
