about: |-
  Given a slave that has a flipped bit in one of its values,
  when clients read every key through every node,
  then no client sees the damage or gets "missing": another node responds, and the replica receives its state again.
defaults: bare
clients: {rate: 100/s, keys: 4, sets: 1, deletes: 0, gets: 5}
steps:
  - at: 3s
    disk: {node: node3, fault: bit-rot-data}
  - at: 8s
    set: {key: k, value: v, through: node3, timeout: 10s, answer: ok}
  - at: 9s
    get: {key: k, through: node3, timeout: 10s, answer: value:v}
duration: 15s
expect: {acknowledged-min: 50}
