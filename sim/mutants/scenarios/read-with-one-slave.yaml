about: |-
  Given a master with a slow clock in a cluster of five, cut off together with one slave,
  when the other three have a new master and a newer value, and a client reads through the old master,
  then the response of its only slave confirms nothing: it does not respond with its old value.
defaults: bare
nodes: 5
network: {cut-noticed: 30s}
clocks: {node1: {drift: -700000ppm}}
steps:
  - at: 1s
    set: {key: k, value: old, through: node1, answer: ok}
  - at: 2s
    cut: [[node1, node2], [node3, node4, node5]]
  - at: 2s
    set: {key: k, value: new, through: node3, timeout: 3s}
  - at: 4500ms
    get: {key: k, through: node1, timeout: 500ms, answer: unavailable}
  - at: 5s
    get: {key: k, through: node1, timeout: 1s, answer: unavailable}
  - at: 10s
    heal:
  - at: 10s
    get: {key: k, through: node1, timeout: 20s, answer: value:new}
duration: 30s
