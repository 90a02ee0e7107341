about: |-
  Given a master that has just verified its replica to remove node3, and whose replica is damaged afterwards,
  when node2 is to be removed too,
  then the master verifies its replica again, and repairs the value first.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms}
duration: 8s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, edit: {node: node3, groups: [[node1, node2]]}}
  - {at: 3s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 3s, edit: {node: node2, groups: [[node1]]}}
  - {at: 7s, get: {key: k1, through: node1, answer: "value:the only value"}}
