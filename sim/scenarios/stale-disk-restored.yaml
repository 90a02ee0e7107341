about: |-
  Given an old copy of a slave's disk,
  when the slave is started with it after many more writes,
  then this is detected: the node stops and says why, and never votes without the entries that it has lost.
defaults: bare
clients: 100/s
steps:
  - at: 1s
    image: {node: node3, as: old}
  - at: 8s
    restore: {node: node3, from: old}
  - at: 12s
    check: {stopped: node3}
  - at: 12s
    set: {key: k, value: v, through: node2, timeout: 10s, answer: ok}
duration: 20s
expect: {ended: {node3: disk}, acknowledged-min: 300}
