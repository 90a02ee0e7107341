about: |-
  Given a copy of a slave's disk that was made while the slave kept restarting without reaching any other node,
  when the slave has been back for a while, all nodes have been restarted, and the slave is down,
  then the copy does not take its place.
defaults: bare
steps:
  - at: 1s
    isolate: node3
  - at: 2s
    crash: {node: node3, loses: nothing, restart: 500ms}
  - at: 4s
    crash: {node: node3, loses: nothing, restart: 500ms}
  - at: 6s
    image: {node: node3, as: lonely}
  - at: 7s
    heal:
  - at: 16s
    crash: {node: node3, loses: nothing}
  - at: 16s
    crash: {node: node1, loses: nothing, restart: 500ms}
  - at: 19s
    crash: {node: node2, loses: nothing, restart: 500ms}
  - at: 22s
    copy: {node: node3, from: lonely}
  - at: 30s
    start: node3
  - at: 36s
    check: {running: node3}
  - at: 36s
    set: {key: k, value: v, through: node3, answer: ok}
duration: 40s
