about: |-
  Given a master that has sent node3 a snapshot, after which a value's last good replica is on node2,
  when node2 is to be removed,
  then that snapshot does not count, and the value is repaired first.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms, log-retain: 1B, log-min: 1B, small-partition-bytes: 1}
duration: 15s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, crash: {node: node3, loses: nothing}}
  - {at: 2s, edit: {node: node2, groups: [[node1, node2, node3]]}}
  - {at: 4s, delete: {key: other, through: node1}}
  - {at: 5s, delete: {key: other, through: node1}}
  - {at: 6s, delete: {key: other, through: node1}}
  - {at: 7s, start: node3}
  - {at: 10s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 10s, disk: {node: node3, fault: bit-rot-data}}
  - {at: 10s, edit: {node: node2, groups: [[node1, node3]]}}
  - {at: 14s, get: {key: k1, through: node1, answer: "value:the only value"}}
