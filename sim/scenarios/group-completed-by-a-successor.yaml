about: |-
  Given two groups of nodes, and a plan that was reverted while a member of the second group was lost with its disk,
  when that member is declared lost only after the plan has ended without it, and then a machine is started in its place,
  then the new machine gets the replica that the configuration places there, so that another one can be lost.
defaults: bare
nodes: 6
groups: [[node1, node2, node3], [node4, node5, node6]]
partitions: 2
tuning: {plan-patience: 4s}
steps:
  - {at: 1s, set: {key: a, value: v, through: node1, answer: ok}}
  - {at: 1s, set: {key: b, value: v, through: node1, answer: ok}}
  - {at: 2s, scale: 1}
  - {on: map-commit-merge-committed, crash: node6}
  - {on: map-commit-merge-committed, cancel-plan: }
  - {at: 3s, check: {partitions: 2, within: 27s}}
  - {at: 30s, leave: {node: node6, through: node1}}
  - {at: 34s, wipe: node6}
  - {at: 60s, crash: node4}
  - {at: 61s, set: {key: a, value: w, through: node1, timeout: 10s, answer: ok}}
  - {at: 61s, set: {key: b, value: w, through: node1, timeout: 10s, answer: ok}}
duration: 75s
