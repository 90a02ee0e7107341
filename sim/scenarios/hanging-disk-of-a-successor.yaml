about: |-
  Given five nodes and three replicas,
  when a machine is lost, and the disk of the node that should take over its replica and its vote on the map hangs permanently,
  then another node takes over, and another machine can be lost.
defaults: bare
nodes: 5
replicas: 3
tuning: {replace-after: 1s}
steps:
  - {at: 2s, disk: {node: node4, fault: stall, for: 60s}}
  - {at: 3s, crash: node1}
  - {at: 30s, crash: node2}
  - {at: 34s, set: {key: a, value: v, through: node3, answer: ok}}
duration: 40s
expect: {lost: [node1, node2]}
