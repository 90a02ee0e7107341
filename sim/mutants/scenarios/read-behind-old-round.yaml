about: |-
  Given a master whose slaves have acknowledged its last round, and whose clock then runs a hundred times slower than theirs,
  when it is isolated, the others elect another master and write, and a client reads through it,
  then that old round confirms nothing: it does not respond with its old value.
defaults: bare
tuning: {heartbeat: 1s, election-timeout-min: 3s, election-timeout-max: 3500ms}
network: {cut-noticed: 30s}
steps:
  - {at: 1s, set: {key: k, value: one, through: node1, answer: ok}}
  - {at: 1020ms, clock-drift: {node: node1, drift: -900000ppm}}
  - {at: 1030ms, isolate: node1}
  - {at: 1030ms, clock-drift: {node: node2, drift: 9000000ppm}}
  - {at: 1030ms, clock-drift: {node: node3, drift: 9000000ppm}}
  - {at: 2s, set: {key: k, value: two, through: node2, timeout: 3s, answer: ok}}
  - {at: 2500ms, get: {key: k, through: node1, timeout: 300ms, answer: unavailable}}
  - {at: 2510ms, clock-drift: {node: node1, drift: 0ppm}}
duration: 4s
