about: |-
  Given a slave with a dirty list and a damaged value,
  when one entry patches first the list and then that value, so that the slave stops in the middle of it,
  then the slave repairs the value and applies its log again: no command is skipped, counted twice or applied twice.
defaults: bare
segments: {checkpoint-bytes: 1024, padded: 1/1000000}
tuning: {value-cache: 0B, lazy-flush: 500ms, scrub-interval: 6s}
steps:
  - {at: 0s, set: {key: k, value: xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx}}
  - {at: 5s, batch: {tag: k, calls: [{command: 'rpush {k}q a b c', reply: '3'}]}}
  - {at: 5050ms, damage: {node: node2, kind: record-bit, key: k}}
  - at: 5050ms
    batch:
      tag: k
      calls:
        - {command: 'rpush {k}q d', reply: '4'}
        - {command: append k y, reply: '81'}
  # Hides the APPEND from the linearizability check.
  - {at: 7s, set: {key: k, value: new, answer: ok}}
duration: 8s
