about: |-
  Given a copy of node2's disk,
  when node3 is started with it,
  then node3 stops at once, because the data belong to another node.
defaults: bare
clients: 50/s
steps:
  - at: 2s
    image: {node: node2, as: of node2}
  - at: 3s
    restore: {node: node3, from: of node2}
  - at: 5s
    check: {stopped: node3}
  - at: 5s
    set: {key: k, value: v, through: node2, timeout: 10s, answer: ok}
duration: 12s
expect: {ended: {node3: belongs to}, acknowledged-min: 100}
