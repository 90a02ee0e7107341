about: |-
  Given a node that computes a hundred times slower than the others,
  when it is a slave, and then when it is the master,
  then clients are served, and nothing is lost.
defaults: bare
clients: {rate: 100/s, timeout: 2s..5s}
steps:
  - {at: 1s, slow: {node: node3, factor: 100, for: 6s}}
  - {at: 8s, slow: {node: node1, factor: 100, for: 6s}}
duration: 20s
expect: {acknowledged-min: 300}
