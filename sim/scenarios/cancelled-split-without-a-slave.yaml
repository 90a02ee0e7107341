about: |-
  Given a plan that merges partitions without a lost machine,
  when that machine is declared lost meanwhile and never replaced, and the plan is reverted,
  then the partitions split again without waiting for a successor.
defaults: bare
nodes: 5
partitions: 4
tuning: {replace-after: 1s, plan-patience: 10s}
steps:
  - {at: 1s, lose: node4}
  - {at: 2s, scale: 1}
  - {on: map-merged-appended, leave: node4}
  - {at: 30s, check: {partitions: 4, within: 20s}}
duration: 52s
