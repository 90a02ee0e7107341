about: |-
  Given three nodes, one of them with a disk that has hung for over 10 s, when operators try to revoke another one without --force,
  then that is rejected, because the rest would have no quorum, and writes continue.
defaults: bare
steps:
  - at: 1s
    disk: {node: node2, fault: stall}
  - at: 1s
    set: {key: k, value: before, through: node1, answer: ok}
  - at: 14s
    revoke: node3
  - at: 15s
    set: {key: k, value: after, through: node1, answer: ok}
duration: 21s
