about: |-
  Given a slave that has lost its disk,
  when it comes back with the same name, and then another node dies,
  then it is a new peer without a vote: a single node that has the data is no majority of three, and no write is lost.
defaults: bare
steps:
  - at: 1s
    set: {key: k, value: acknowledged, through: node1, answer: ok}
  - at: 2s
    wipe: node3
  - at: 8s
    check: {running: node3}
  - at: 8s
    get: {key: k, through: node3, timeout: 10s, answer: value:acknowledged}
  - at: 10s
    crash: {node: node2, loses: everything}
  - at: 14s
    set: {key: k, value: alone, through: node1, timeout: 1s, answer: unavailable}
  - at: 16s
    start: node2
  - at: 16s
    set: {key: k, value: together, through: node1, timeout: 20s, answer: ok}
duration: 30s
expect: {lost: [node3]}
