about: |-
  Given a file that places five replicas, and two machines that were declared lost, one of which is replaced,
  when a plan for more partitions waits for the other one's successor,
  then it is aborted after its time limit, although a learner is waiting for its vote.
defaults: bare
nodes: 5
tuning: {replace-after: 1s, plan-patience: 5s}
steps:
  - {at: 1s, lose: {node: node3, declared: 1s}}
  - {at: 4s, lose: {node: node1, declared: 1s, replaced: 2s}}
  - {at: 10s, scale: 4}
  - {at: 20s, check: {partitions: 1, within: 30s}}
duration: 52s
