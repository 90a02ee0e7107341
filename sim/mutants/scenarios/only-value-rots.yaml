about: |-
  Given a master whose only value has a flipped bit on its disk,
  when a client reads that value,
  then it gets what was written.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms}
steps:
  - {at: 1s, set: {key: k, value: a-value-that-is-most-of-its-record-so-that-the-bit-is-likely-in-it, answer: ok}}
  - {at: 5s, disk: {node: node1, fault: bit-rot-data}}
  - at: 6s
    get: {key: k, through: node1, timeout: 10s, answer: "value:a-value-that-is-most-of-its-record-so-that-the-bit-is-likely-in-it"}
duration: 7s
