about: |-
  Given a value that is damaged on all nodes,
  when a slave batches a command that needs it with commands on another key,
  then only that command fails, and the others are executed once.
defaults: bare
segments: {checkpoint-bytes: 1024, padded: 1/1000000}
tuning: {value-cache: 0B, lazy-flush: 1ms, scrub-interval: 6s}
steps:
  - {at: 1s, set: {key: k, value: v, answer: ok}}
  - {at: 5s, damage: {node: node1, kind: every-replica, key: k}}
  - at: 5s
    batch:
      tag: k
      through: slave of 0
      calls:
        - {command: 'rpush {k}q a', reply: '1'}
        - {command: append k x, reply: value_lost}
        - {command: 'rpush {k}q b', reply: '2'}
  - {at: 7s, set: {key: k, value: new, answer: ok}}
duration: 8s
