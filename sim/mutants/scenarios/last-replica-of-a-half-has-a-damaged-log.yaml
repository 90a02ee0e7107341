about: |-
  Given a value in the right half, whose last good replica is on a node that has missed the split,
  when that node comes back with a damaged log, and the left half's group removes it,
  then it keeps the right half's records until a snapshot has replaced them.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1s, plan-patience: 10s, replace-after: 1s, log-retain: 1B, log-min: 1B, thrifty-delay: 0ms}
duration: 30s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 4s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 4s, disk: {node: node2, fault: bit-rot-data}}
  # The stored state must not contain the damaged entry, or the node would only drop the beginning of its log.
  - {at: 4000ms, set: {key: k3, value: v0, through: node1}}
  - {at: 4020ms, set: {key: k3, value: v1, through: node1}}
  - {at: 4040ms, set: {key: k3, value: v2, through: node1}}
  - {at: 4060ms, set: {key: k3, value: v3, through: node1}}
  - {at: 4080ms, set: {key: k3, value: v4, through: node1}}
  - {at: 4100ms, set: {key: k3, value: v5, through: node1}}
  - {at: 4200ms, disk: {node: node3, fault: bit-rot-log}}
  - {at: 4200ms, crash: {node: node3, loses: nothing}}
  - {at: 5s, scale: 2}
  - {at: 5s, check: {partitions: 2, within: 13s}}
  - {at: 20s, start: node3}
  - {at: 29s, get: {key: k1, through: node1, answer: "value:the only value"}}
