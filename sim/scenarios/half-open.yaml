about: |-
  Given connections that one end considers open and the other closed,
  when this affects the master's connections, and then those between slaves,
  then requests are still served, and nothing is lost.
defaults: bare
clients: 50/s
steps:
  - {at: 1s, half-open: {from: node1, to: node2, for: 3s}}
  - {at: 6s, half-open: {from: node2, to: node1, for: 3s}}
  - {at: 11s, half-open: {from: node3, to: node2, for: 2s}}
  - {at: 11s, half-open: {from: node3, to: node1, for: 3s}}
  - at: 16s
    set: {key: k, value: v, through: node3, timeout: 10s, answer: ok}
duration: 25s
