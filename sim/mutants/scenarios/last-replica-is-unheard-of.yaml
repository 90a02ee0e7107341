about: |-
  Given a value whose last good replica is on node3, which is down,
  when the other two nodes restart, and the group is reduced to them,
  then they wait for node3, although their new processes have never heard of it.
tuning: {value-cache: 0B, lazy-flush: 1ms}
duration: 18s
steps:
  - {at: 1s, set: {key: k1, value: the only value, through: node1, answer: ok}}
  - {at: 2s, crash: {node: node3, loses: nothing}}
  - {at: 2s, crash: {node: node2, loses: nothing}}
  - {at: 2s, edit: {node: node1, groups: [[node1, node2]]}}
  - {at: 2s, disk: {node: node1, fault: bit-rot-data}}
  - {at: 2s, disk: {node: node2, fault: bit-rot-data}}
  - {at: 2100ms, start: node2}
  - {at: 9s, start: node3}
  - {at: 17s, get: {key: k1, through: node1, answer: "value:the only value"}}
