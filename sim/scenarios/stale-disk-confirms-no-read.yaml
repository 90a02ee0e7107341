about: |-
  Given an isolated master that has not noticed that the others have a new master and a newer value,
  when a slave's disk is rolled back to the old term, and the old master sees that confirmed entries are missing,
  then that slave's replies confirm no read, so the old value is not returned.
defaults: bare
network: {cut-noticed: 30s}
clocks: {node1: {drift: -800000ppm}}
tuning: {probe-interval: 10s}
steps:
  - {at: 1800ms, image: {node: node3, as: old}}
  - {at: 1850ms, set: {key: k, value: old, through: node1, answer: ok}}
  - {at: 1900ms, get: {key: k, through: node3}}
  - {at: 1990ms, set: {key: j, value: old, through: node1, answer: ok}}
  - {at: 2s, cut: [[node1], [node2, node3]]}
  - {at: 4s, set: {key: k, value: new, through: node3, timeout: 450ms, answer: ok}}
  - {at: 4500ms, crash: node2}
  - {at: 4500ms, restore: {node: node3, from: old}}
  - {at: 4500ms, heal: }
  - {at: 5500ms, get: {key: k, through: node1, timeout: 300ms, answer: unavailable}}
duration: 8s
expect: {heals: false}
