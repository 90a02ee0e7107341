about: |-
  Given a master that is cut off and has not noticed yet,
  when the others have a new master and a newer value, and a client reads through the old master,
  then it does not respond with its old value (etcd, Consul 2014): a read needs a round of heartbeats to a majority.
defaults: bare
tuning: {election-timeout-min: 1s, election-timeout-max: 2s}
network: {cut-noticed: 30s}
# The old master's clock is slow, so it considers itself master for longer than the others do.
clocks: {node1: {drift: -700000ppm}}
steps:
  - at: 1s
    set: {key: k, value: old, through: node1, answer: ok}
  - at: 2s
    isolate: node1
  - at: 2s
    set: {key: k, value: new, through: node2, timeout: 4s}
  - at: 4500ms
    get: {key: k, through: node1, timeout: 500ms, answer: unavailable}
  - at: 5s
    get: {key: k, through: node1, timeout: 1s, answer: unavailable}
  - at: 6s
    get: {key: k, through: node1, consistency: local, answer: value:old}
  - at: 9s
    set: {key: k, value: newest, through: node2, timeout: 10s, answer: ok}
  - at: 10s
    heal:
  - at: 10s
    get: {key: k, through: node1, timeout: 20s, answer: value:newest}
duration: 30s
