about: |-
  Given an old copy of a slave's disk, and a member that never learned how far the slave's disk was,
  when the slave is started with that copy, and a supervisor restarts it each time another member rejects it,
  then the records that it writes at each start do not make up for the missing ones: it is rejected every time.
defaults: bare
nodes: 5
steps:
  - {at: 100ms, image: {node: node3, as: old}}
  - {at: 100ms, cut: [node3, node4]}
  - {at: 200ms, set: {key: k0, value: v, through: node1, answer: ok}}
  - {at: 250ms, set: {key: k1, value: v, through: node1, answer: ok}}
  - {at: 300ms, set: {key: k2, value: v, through: node1, answer: ok}}
  - {at: 350ms, set: {key: k3, value: v, through: node1, answer: ok}}
  - {at: 400ms, set: {key: k4, value: v, through: node1, answer: ok}}
  - {at: 450ms, set: {key: k5, value: v, through: node1, answer: ok}}
  - {at: 500ms, set: {key: k6, value: v, through: node1, answer: ok}}
  - {at: 550ms, set: {key: k7, value: v, through: node1, answer: ok}}
  - {at: 600ms, set: {key: k8, value: v, through: node1, answer: ok}}
  - {at: 650ms, set: {key: k9, value: v, through: node1, answer: ok}}
  - {at: 700ms, set: {key: k10, value: v, through: node1, answer: ok}}
  - {at: 750ms, set: {key: k11, value: v, through: node1, answer: ok}}
  - {at: 2500ms, crash: node3}
  - {at: 2500ms, heal: }
  - {at: 3s, restore: {node: node3, from: old}}
  - {at: 3250ms, start: node3}
  - {at: 3500ms, start: node3}
  - {at: 3750ms, start: node3}
  - {at: 4000ms, start: node3}
  - {at: 4250ms, start: node3}
  - {at: 4500ms, start: node3}
  - {at: 4750ms, start: node3}
  - {at: 5000ms, start: node3}
  - {at: 5250ms, start: node3}
  - {at: 5500ms, start: node3}
  - {at: 5750ms, start: node3}
  - {at: 6000ms, start: node3}
  - {at: 6250ms, start: node3}
  - {at: 6500ms, start: node3}
  - {at: 6750ms, start: node3}
  - {at: 7000ms, start: node3}
  - {at: 7250ms, start: node3}
  - {at: 7500ms, start: node3}
  - {at: 7750ms, start: node3}
  - {at: 8000ms, start: node3}
  - {at: 8250ms, start: node3}
  - {at: 8500ms, start: node3}
  - {at: 8750ms, start: node3}
  - {at: 9000ms, start: node3}
  - {at: 9250ms, start: node3}
  - {at: 9500ms, start: node3}
  - {at: 9750ms, start: node3}
  - {at: 10000ms, start: node3}
  - {at: 11s, check: {stopped: node3}}
duration: 11s
expect: {ended: {node3: disk}}
