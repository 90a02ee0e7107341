about: |-
  Given a value that was acknowledged just before the master died,
  when a client reads it through the new master as soon as that has won,
  then it responds with that value, but only after it has committed an entry of its own term.
defaults: bare
clients: {rate: 100/s, keys: 3}
steps:
  - at: 1980ms
    set: {key: k, value: acknowledged, through: node1, answer: ok}
  - on: write-succeeded
    from: 2s
    crash: {node: node1, loses: everything, restart: 8s}
  - on: won
    partition: 0
    from: 2s
    get: {key: k, through: it, timeout: 3s}
  - on: won
    partition: 0
    from: 2s
    delay: 200us
    get: {key: k, through: it, timeout: 3s}
  - at: 6s
    get: {key: k, through: node2, answer: value:acknowledged}
  - at: 6s
    get: {key: k, through: node3, answer: value:acknowledged}
duration: 20s
