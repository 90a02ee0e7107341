about: |-
  Given a value in the right half, whose last good replica is on a node that is away,
  when the partition splits, and only the left half is taken from that node,
  then it keeps the value until a snapshot has replaced it.
tuning: {value-cache: 0B, lazy-flush: 1ms, plan-patience: 10s, replace-after: 1s}
duration: 24s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, crash: {node: node3, loses: nothing}}
  - {at: 2s, edit: {node: node1, partitions: 2, groups: [[node1, node2], [node1, node2, node3]]}}
  - {at: 3s, check: {partitions: 2, within: 12s}}
  - {at: 15s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 15s, disk: {node: node2, fault: bit-rot-data}}
  - {at: 15s, start: node3}
  - {at: 23s, get: {key: k1, through: node1, answer: "value:the only value"}}
