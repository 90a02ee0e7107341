about: |-
  Given a value whose last good replica is on node3,
  when the group is reduced to the other two nodes,
  then that replica is deleted only after the value was repaired.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms}
duration: 8s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 2s, disk: {node: node2, fault: bit-rot-data}}
  - {at: 2s, edit: {node: node1, groups: [[node1, node2]]}}
  - {at: 7s, get: {key: k1, through: node1, answer: "value:the only value"}}
