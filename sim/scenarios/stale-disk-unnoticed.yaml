about: |-
  Given a slave that has acknowledged some writes, while no other node has learned how far its disk is,
  when its disk is rolled back to the state before them,
  then its master notices that the entries are missing, counts none of them, and sends it the state again.
defaults: bare
tuning: {probe-interval: 10s}
steps:
  - {at: 1s, image: {node: node3, as: old}}
  - {at: 1100ms, set: {key: a, value: v, through: node1, answer: ok}}
  - {at: 1200ms, set: {key: b, value: v, through: node1, answer: ok}}
  - {at: 1300ms, restore: {node: node3, from: old}}
  - {at: 8s, check: {caught-up: 0}}
  - {at: 9s, get: {key: b, consistency: local, through: node3, answer: "value:v"}}
duration: 10s
