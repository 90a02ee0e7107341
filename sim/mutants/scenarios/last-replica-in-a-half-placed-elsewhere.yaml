about: |-
  Given a value in the right half, whose last good replica is on a node that is away,
  when the partition splits, the right half is to leave that node, and the node gets a snapshot of the left half,
  then it keeps the value until the right half's master has repaired it.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms, log-retain: 1B, log-min: 1B}
duration: 30s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, crash: {node: node3, loses: nothing}}
  - {at: 2s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 2s, disk: {node: node2, fault: bit-rot-data}}
  - {at: 2s, edit: {node: node1, partitions: 2, groups: [[node1, node2, node3], [node1, node2]]}}
  - {at: 12s, start: node3}
  - {at: 29s, get: {key: k1, through: node1, answer: "value:the only value"}}
