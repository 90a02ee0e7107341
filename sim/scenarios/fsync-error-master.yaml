about: |-
  Given a master,
  when a flush of its disk fails,
  then it stops with the reason and never retries the flush; the others continue, and it comes back with what its disk really has.
defaults: bare
clients: 100/s
steps:
  - at: 2s
    disk: {node: node1, fault: fsync-error}
  - at: 3s
    check: {stopped: node1}
  - at: 3s
    set: {key: k, value: v, through: node2, timeout: 10s, answer: ok}
  - at: 8s
    start: node1
  - at: 12s
    check: {caught-up: 0, within: 5s}
duration: 18s
expect: {ended: {node1: simulated fsync error}, acknowledged-min: 300}
