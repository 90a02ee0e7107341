about: |-
  Given a cluster that has lost the bootstrap member's machine and another one,
  when both are replaced at the same time, so that they connect to each other before they reach the rest,
  then they do not bootstrap a new cluster, and both take the places of the lost machines.
defaults: bare
nodes: 5
replicas: 3
tuning: {replace-after: 1s}
steps:
  - {at: 1s, lose: {node: node1, replaced: 5s}}
  - {at: 4s, lose: {node: node5, replaced: 2s}}
  - {at: 5900ms, cut: [[node1, node5], [node2, node3, node4]]}
  - {at: 7s, heal: }
  - {at: 20s, set: {key: k, value: v, through: node5, answer: ok}}
duration: 21s
