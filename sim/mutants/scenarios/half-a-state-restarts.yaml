about: |-
  Given a member that starts late and has received a part of its first snapshot,
  when it restarts and reaches no other node,
  then it does not treat this part as its state: it serves no read, not even a local one.
defaults: bare
nodes: 5
late: [node5]
tuning: {log-retain: 1B, log-min: 1B}
disk: 200us..2ms
clients: {rate: 100/s, keys: 300}
steps:
  - {at: 500ms, set: {key: k, value: v, through: node1, answer: ok}}
  - {at: 2s, start: node5}
  - {on: installing, partition: 0, node: node5, from: 2s, delay: 100us, crash: {node: node5, loses: nothing}}
  - after: 10ms
    isolate: node5
  - after: 10ms
    start: node5
  - after: 1s
    get: {key: k, through: node5, consistency: local, timeout: 300ms, answer: failed}
  - after: 1s
    heal:
duration: 6s
