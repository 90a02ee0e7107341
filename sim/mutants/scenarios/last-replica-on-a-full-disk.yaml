about: |-
  Given a value whose last good replica is on a slave that is behind the logs,
  when its disk has no space for a snapshot beside that replica,
  then the replica is deleted only after the value was repaired.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms, log-retain: 1B, log-min: 1B, small-partition-bytes: 1}
duration: 14s
steps:
  - {at: 1s, set: {key: k1, value: a value above the size that always fits, through: node1, answer: ok}}
  - {at: 1s, set: {key: other, value: xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx, through: node1}}
  - {at: 2s, crash: {node: node3, loses: nothing}}
  - {at: 4s, delete: {key: other, through: node1}}
  - {at: 5s, delete: {key: other, through: node1}}
  - {at: 6s, delete: {key: other, through: node1}}
  - {at: 7s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 7s, disk: {node: node2, fault: bit-rot-data}}
  - {at: 7s, disk: {node: node3, fault: full, for: 2s}}
  - {at: 7s, start: node3}
  - {at: 13s, get: {key: k1, through: node1, answer: "value:a value above the size that always fits"}}
