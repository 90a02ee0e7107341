about: |-
  Given a value whose last good replica is on node3,
  when that node restarts with a damaged log,
  then its replica is removed only after the value was repaired.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1s, log-retain: 1B, log-min: 1B, thrifty-delay: 0ms}
duration: 10s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 4s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 4s, disk: {node: node2, fault: bit-rot-data}}
  # The stored state must not contain the damaged entry, or the node would only drop the beginning of its log.
  - {at: 4000ms, set: {key: other, value: v0, through: node1}}
  - {at: 4020ms, set: {key: other, value: v1, through: node1}}
  - {at: 4040ms, set: {key: other, value: v2, through: node1}}
  - {at: 4060ms, set: {key: other, value: v3, through: node1}}
  - {at: 4080ms, set: {key: other, value: v4, through: node1}}
  - {at: 4100ms, set: {key: other, value: v5, through: node1}}
  - {at: 4120ms, set: {key: other, value: v6, through: node1}}
  - {at: 4140ms, set: {key: other, value: v7, through: node1}}
  - {at: 4200ms, disk: {node: node3, fault: bit-rot-log}}
  - {at: 4200ms, crash: {node: node3, loses: nothing, restart: 100ms}}
  - {at: 9s, get: {key: k1, through: node1, answer: "value:the only value"}}
