about: |-
  Given a slave with a flipped bit in one of its own records (its identity, its vote, its applied index),
  when it restarts,
  then it stops everything that depends on that record and says so; it does not vote as if the record had never existed.
defaults: bare
clients: 50/s
steps:
  - at: 3s
    disk: {node: node3, fault: bit-rot-meta}
  - at: 3s
    crash: {node: node3, loses: nothing, restart: 300ms}
  - at: 8s
    set: {key: k, value: v, through: node2, timeout: 10s, answer: ok}
duration: 15s
expect: {lost: [node3], acknowledged-min: 100}
