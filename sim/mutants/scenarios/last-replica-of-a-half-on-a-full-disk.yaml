about: |-
  Given a value in the right half, whose last good replica is on a node that has missed the split,
  when its disk has no space for the left half's snapshot beside that replica,
  then only the left half is deleted for it.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms, plan-patience: 10s, replace-after: 1s, log-retain: 1B, log-min: 1B, small-partition-bytes: 1}
duration: 32s
steps:
  - {at: 1s, set: {key: k1, value: the only value of the right half, through: node1, answer: ok}}
  - {at: 2s, crash: {node: node3, loses: nothing}}
  - {at: 2s, scale: 2}
  - {at: 2s, check: {partitions: 2, within: 9s}}
  - {at: 11s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 11s, disk: {node: node2, fault: bit-rot-data}}
  - {at: 12s, set: {key: k3, value: a value above the size that always fits, through: node1, answer: ok}}
  - {at: 15s, disk: {node: node3, fault: full, for: 9s}}
  - {at: 15s, start: node3}
  - {at: 31s, get: {key: k1, through: node1, answer: "value:the only value of the right half"}}
