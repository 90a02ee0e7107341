about: |-
  Given a value in the right half, whose last good replica is on a node that is away,
  when the partition splits and merges again, and the node then finds the split in the log,
  then it keeps the value until a snapshot has replaced it.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms, plan-patience: 10s, replace-after: 1s}
duration: 37s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, crash: {node: node3, loses: nothing}}
  - {at: 2s, scale: 2}
  - {at: 2s, check: {partitions: 2, within: 13s}}
  - {at: 15s, scale: 1}
  - {at: 15s, check: {partitions: 1, within: 13s}}
  - {at: 30s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 30s, disk: {node: node2, fault: bit-rot-data}}
  - {at: 30s, start: node3}
  - {at: 36s, get: {key: k1, through: node1, answer: "value:the only value"}}
