about: |-
  Given a master whose disk is full, and slaves with free space,
  when clients set, get and delete,
  then a slave takes over within a second and sets continue, and once there is space again the mastership returns.
defaults: bare
clients: 50/s
steps:
  - at: 1s
    set: {key: k, value: v, through: node2, answer: ok}
  - at: 2s
    disk: {node: node1, fault: full, for: 8s}
  - at: 4s
    set: {key: k, value: w, through: node2, answer: ok}
  - at: 5s
    get: {key: k, through: node3, answer: value:w}
  - at: 6s
    delete: {key: k, through: node3, answer: ok}
  - at: 14s
    set: {key: k, value: x, through: node3, answer: ok}
duration: 15s
