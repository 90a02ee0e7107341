about: |-
  Given a slave with a flipped bit in its log on disk,
  when it restarts,
  then it neither votes nor leads with a gap in its log: the other two continue without it, and send it a new replica.
defaults: bare
clients: 50/s
steps:
  - at: 3s
    disk: {node: node3, fault: bit-rot-log}
  - at: 3s
    crash: {node: node3, loses: nothing, restart: 300ms}
  - at: 6s
    check: {running: node3}
  - at: 6s
    check: {master: node1}
  - at: 6s
    set: {key: k, value: v, through: node3, timeout: 10s, answer: ok}
  - at: 12s
    crash: {node: node1, loses: everything}
  - at: 14s
    set: {key: k, value: w, through: node3, timeout: 10s, answer: ok}
duration: 15s
expect: {acknowledged-min: 100}
