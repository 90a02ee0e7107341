about: |-
  Given a value whose last good replica is on node2, and node3, which was removed while it was down and still has its replica,
  when the master has restarted since, and node3 is to replace node2,
  then its replica does not count as a new one, and the value is repaired first.
tuning: {value-cache: 0B, lazy-flush: 1ms}
duration: 16s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, disk: {node: node3, fault: bit-rot-data}}
  - {at: 2s, crash: node3}
  - {at: 2s, edit: {node: node2, groups: [[node1, node2]]}}
  - {at: 4s, crash: {node: node1, loses: nothing, restart: 10ms}}
  - {at: 6s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 6s, edit: {node: node2, groups: [[node1, node3]]}}
  - {at: 8s, start: node3}
  - {at: 15s, get: {key: k1, through: node1, answer: "value:the only value"}}
