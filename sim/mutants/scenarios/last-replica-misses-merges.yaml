about: |-
  Given a value in the last quarter of the buckets, whose last good replica is on a node that is away,
  when four partitions merge into one and split into two before that node is back,
  then it keeps the value until a snapshot has replaced it.
partitions: 4
tuning: {value-cache: 0B, lazy-flush: 1ms, plan-patience: 10s, replace-after: 1s, log-retain: 1B, log-min: 1B}
duration: 27s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, crash: {node: node3, loses: nothing}}
  - {at: 2s, scale: 1}
  - {at: 2s, check: {partitions: 1, within: 13s}}
  - {at: 15s, scale: 2}
  - {at: 15s, check: {partitions: 2, within: 5s}}
  - {at: 20s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 20s, disk: {node: node2, fault: bit-rot-data}}
  - {at: 20s, start: node3}
  - {at: 26s, get: {key: k1, through: node1, answer: "value:the only value"}}
