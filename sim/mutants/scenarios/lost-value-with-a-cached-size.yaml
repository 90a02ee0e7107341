about: |-
  Given a small value that is damaged on all nodes, of which two still know its size,
  when it is found to be lost, and is then overwritten,
  then all replicas count the same bytes.
segments: {checkpoint-bytes: 1024, padded: 1/1000000}
tuning: {value-cache: 256B, lazy-flush: 1ms, scrub-interval: 6s}
duration: 8s
steps:
  - {at: 1s, set: {key: k, value: xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx, through: node1, answer: ok}}
  - {at: 2s, crash: {node: node3, loses: nothing, restart: 100ms}}
  - {at: 5s, damage: {node: node1, kind: every-replica, key: k}}
  - {at: 5s, get: {key: k, through: node1, answer: failed}}
  - {at: 7s, set: {key: k, value: new, through: node1, answer: ok}}
