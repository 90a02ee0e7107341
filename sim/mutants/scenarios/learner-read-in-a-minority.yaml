about: |-
  Given a master with a slow clock, cut off together with its learner,
  when the others have a new master and a newer value, and a client reads through node4,
  then the read request alone confirms nothing, and the old value is not returned.
defaults: bare
nodes: 4
network: {cut-noticed: 30s}
clocks: {node1: {drift: -700000ppm}}
clients: {rate: 50/s, keys: 2}
steps:
  - {at: 1s, set: {key: k, value: old, through: node1, answer: ok}}
  - {at: 2s, cut: [[node1, node4], [node2, node3]]}
  - {at: 2s, set: {key: k, value: new, through: node3, timeout: 3s}}
  - {at: 4500ms, get: {key: k, through: node4, timeout: 500ms, answer: unavailable}}
duration: 6s
