about: |-
  Given a disk that fails all reads, so that its replica receives no new state for minutes,
  when another partition is merged into that replica's partition,
  then the node accepts requests for the keys of both, and other nodes serve them.
defaults: bare
partitions: 2
tuning: {value-cache: 0B, lazy-flush: 1ms}
steps:
  - {at: 1s, set: {key: b, value: v, through: node1, answer: ok}}
  - {at: 1s, set: {key: a, value: v, through: node1, answer: ok}}
  - {at: 2s, disk: {node: node3, fault: read-error, for: 50s}}
  - {at: 2100ms, get: {key: b, through: node3, consistency: local}}
  - {at: 4s, get: {key: b, through: node3, consistency: local}}
  - {at: 11s, get: {key: b, through: node3, consistency: local}}
  - {at: 45s, get: {key: b, through: node3, consistency: local}}
  - {at: 53s, scale: 1}
  - {at: 65s, check: {partitions: 1}}
  - {at: 66s, set: {key: b, value: w, through: node3, answer: ok}}
  - {at: 66s, set: {key: a, value: w, through: node3, answer: ok}}
  - {at: 67s, get: {key: a, through: node3, answer: "value:w"}}
duration: 70s
expect: {lost: [node3]}
