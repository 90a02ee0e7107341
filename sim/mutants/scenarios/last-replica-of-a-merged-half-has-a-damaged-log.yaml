about: |-
  Given a value in the right half, whose last good replica is on a node that has missed the merge,
  when that node comes back with a damaged log of that half,
  then it keeps the half's records until a snapshot has replaced them.
defaults: bare
partitions: 2
tuning: {value-cache: 0B, lazy-flush: 1s, plan-patience: 10s, replace-after: 1s, log-retain: 1B, log-min: 1B, thrifty-delay: 0ms}
duration: 30s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 4000ms, delete: {key: k4, through: node1}}
  - {at: 4020ms, delete: {key: k4, through: node1}}
  - {at: 4040ms, delete: {key: k4, through: node1}}
  - {at: 4060ms, delete: {key: k4, through: node1}}
  - {at: 4080ms, delete: {key: k4, through: node1}}
  - {at: 4100ms, delete: {key: k4, through: node1}}
  - {at: 4200ms, disk: {node: node3, fault: bit-rot-log}}
  - {at: 4200ms, crash: {node: node3, loses: nothing}}
  - {at: 5s, scale: 1}
  - {at: 5s, check: {partitions: 1, within: 13s}}
  - {at: 20s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 20s, disk: {node: node2, fault: bit-rot-data}}
  - {at: 20s, start: node3}
  - {at: 29s, get: {key: k1, through: node1, answer: "value:the only value"}}
