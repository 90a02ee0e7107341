about: |-
  Given a disk that cannot be read for a while,
  when clients read keys that are on it,
  then no client gets "missing": another node responds, and the replica receives its state again.
defaults: bare
clients: {rate: 50/s, sets: 1, gets: 4, deletes: 0}
steps:
  - at: 2s
    disk: {node: node3, fault: read-error, for: 3s}
  - at: 7s
    set: {key: k, value: v, through: node2, timeout: 10s, answer: ok}
duration: 15s
