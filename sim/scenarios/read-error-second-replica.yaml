about: |-
  Given two replicas of a partition,
  when the second one cannot be read for a moment,
  then it receives its state again from the first.
defaults: bare
nodes: 2
replicas: 2
tuning: {value-cache: 0B, lazy-flush: 1ms}
steps:
  - {at: 1s, set: {key: k, value: v, through: node1, answer: ok}}
  - {at: 2s, disk: {node: node2, fault: read-error, for: 300ms}}
  - {at: 2100ms, get: {key: k, through: node2, consistency: local}}
  - {at: 5s, get: {key: k, through: node2, consistency: local, answer: "value:v"}}
duration: 6s
