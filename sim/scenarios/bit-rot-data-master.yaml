about: |-
  Given a master that has a flipped bit in one of its values,
  when clients read,
  then no client sees the damage, another node takes over with the right value, and the replica receives its state again.
defaults: bare
clients: {rate: 100/s, keys: 4, sets: 1, deletes: 0, gets: 5}
steps:
  - at: 3s
    disk: {node: node1, fault: bit-rot-data}
  - at: 10s
    set: {key: k, value: v, through: node3, timeout: 10s, answer: ok}
  - at: 11s
    get: {key: k, through: node2, timeout: 10s, answer: value:v}
duration: 20s
expect: {acknowledged-min: 30}
