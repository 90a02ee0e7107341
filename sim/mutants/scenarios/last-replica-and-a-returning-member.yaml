about: |-
  Given a value whose last good replica is on node2, and node3, which was removed while it was down and still has its replica,
  when node3 is to replace node2,
  then its replica does not count as a new one, and the value is repaired first.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms}
duration: 12s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, disk: {node: node3, fault: bit-rot-data}}
  - {at: 2s, crash: node3}
  - {at: 2s, edit: {node: node2, groups: [[node1, node2]]}}
  - {at: 5s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 5s, edit: {node: node2, groups: [[node1, node3]]}}
  - {at: 7s, start: node3}
  - {at: 11s, get: {key: k1, through: node1, answer: "value:the only value"}}
