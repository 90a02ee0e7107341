about: |-
  Given a master whose slow clock sends one heartbeat a second, and slaves that have all acknowledged its last heartbeat,
  when its connections break, the others elect another master and write before its next heartbeat, and a client reads through it,
  then that old heartbeat round confirms nothing: it does not respond with its old value.
tuning: {heartbeat: 100ms, election-timeout-min: 1s, election-timeout-max: 2s}
network: {cut-noticed: 20ms}
clocks: {node1: {drift: -900000ppm}}
steps:
  - {at: 10s, set: {key: k, value: one, through: node1, answer: ok}}
  - {at: 10050ms, isolate: node1}
  - {at: 10050ms, set: {key: k, value: two, through: node2, timeout: 3s}}
  - {at: 10600ms, get: {key: k, through: node1, timeout: 300ms, answer: unavailable}}
  - {at: 20s, heal: }
  - {at: 40s, get: {key: k, through: node1, timeout: 20s}}
duration: 70s
