about: |-
  Given three nodes under load,
  when copies of all their disks are started elsewhere, as in a restore drill,
  then no mastership changes, every request is served, and no copy is ever ready.
defaults: bare
clients: {rate: 100/s, sets: 1, deletes: 0, gets: 0}
steps:
  - at: 2s
    copy: node1
  - at: 2s
    copy: node2
  - at: 2s
    copy: node3
  - at: 4s
    set: {key: k, value: v, through: node1, answer: ok}
  - at: 6s
    set: {key: k, value: v, through: node2, answer: ok}
  - at: 8s
    set: {key: k, value: v, through: node3, answer: ok}
duration: 20s
expect: {acknowledged-min: 1950, master-changes-max: 0}
