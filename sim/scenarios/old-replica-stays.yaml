about: |-
  Given a slave whose replica is too old for the log of its master,
  when it loses power while a snapshot is replacing the replica, and then reaches no other node,
  then it still has the old replica, and serves local reads from it.
defaults: bare
tuning: {log-retain: 1B, log-min: 1B}
disk: 200us..2ms
clients: {rate: 200/s, keys: 300}
steps:
  - {at: 500ms, set: {key: k, value: v, through: node1, answer: ok}}
  - {at: 2s, crash: {node: node3, loses: nothing}}
  - {at: 6s, start: node3}
  - {on: installing, partition: 0, node: node3, from: 6s, delay: 5ms, crash: {node: node3, loses: everything}}
  - after: 10ms
    isolate: node3
  - after: 10ms
    start: node3
  - after: 1s
    get: {key: k, through: node3, consistency: local, timeout: 300ms, answer: "value:v"}
  - after: 1s
    heal:
duration: 20s
