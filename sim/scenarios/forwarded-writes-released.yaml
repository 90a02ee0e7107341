about: |-
  Given a master that accepts eight forwarded writes at a time, whose slaves' disks stall while another node resends its writes after each lost connection,
  when the disks work again,
  then the master accepts eight forwarded writes at a time as before: resent writes do not stay in its count.
defaults: bare
nodes: 3
tuning: {requests-max: 2}
steps:
  - {at: 1s, disk: {node: node2, fault: stall, for: 12s}}
  - {at: 1s, disk: {node: node3, fault: stall, for: 12s}}
  - {at: 1100ms, set: {key: a, value: v, through: node2, timeout: 4800ms, answer: unknown}}
  - {at: 1100ms, set: {key: b, value: v, through: node2, timeout: 4800ms, answer: unknown}}
  - {at: 2s, reset: {from: node2, to: node1}}
  - {at: 3500ms, reset: {from: node2, to: node1}}
  - {at: 5s, reset: {from: node2, to: node1}}
  - {at: 6s, set: {key: c, value: v, through: node2, timeout: 4800ms, answer: unknown}}
  - {at: 6s, set: {key: d, value: v, through: node2, timeout: 4800ms, answer: unknown}}
  - {at: 7s, reset: {from: node2, to: node1}}
  - {at: 8500ms, reset: {from: node2, to: node1}}
  - {at: 10s, reset: {from: node2, to: node1}}
  - {at: 20s, check: {master: node1}}
  - {at: 21s, set: {key: e, value: v, through: node2, answer: ok}}
  - {at: 21s, set: {key: f, value: v, through: node2, answer: ok}}
  - {at: 21s, set: {key: g, value: v, through: node3, answer: ok}}
  - {at: 21s, set: {key: h, value: v, through: node3, answer: ok}}
