about: |-
  Given two groups of nodes, and a plan that merges everything on the first group,
  when the plan is reverted while a member of the second group is lost,
  then the partition returns to the two other members, which completes the plan, and the third gets its replica when it is back, so that another one can be lost.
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
  - {at: 30s, start: node6}
  - {at: 45s, crash: node4}
  - {at: 46s, set: {key: a, value: w, through: node1, timeout: 10s, answer: ok}}
  - {at: 46s, set: {key: b, value: w, through: node1, timeout: 10s, answer: ok}}
duration: 60s
