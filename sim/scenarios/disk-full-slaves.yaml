about: |-
  Given slaves whose disks are full, and a master with free space,
  when clients set, get and delete,
  then sets are rejected unchanged while reads and deletes continue, and once one of the slaves has space again, so do sets.
defaults: bare
steps:
  - at: 1s
    set: {key: k, value: v, through: node2, answer: ok}
  - at: 2s
    disk: {node: node2, fault: full, for: 4s}
  - at: 2s
    disk: {node: node3, fault: full}
  - at: 4s
    set: {key: k, value: w, through: node2, answer: unavailable}
  - at: 4500ms
    get: {key: k, through: node3, answer: value:v}
  - at: 5s
    delete: {key: k, through: node3, answer: ok}
  - at: 8s
    set: {key: k, value: x, through: node3, answer: ok}
duration: 12s
