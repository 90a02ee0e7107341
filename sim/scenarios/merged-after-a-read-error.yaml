about: |-
  Given a node that failed to read from its disk once,
  when another partition is merged into the one that was affected,
  then the node serves the keys of both again, from a state that its master sent, and is as complete as the others.
defaults: bare
partitions: 2
tuning: {value-cache: 0B, lazy-flush: 1ms}
steps:
  - {at: 1s, set: {key: b, value: v, through: node1, answer: ok}}
  - {at: 1s, set: {key: a, value: v, through: node1, answer: ok}}
  - {at: 2s, disk: {node: node3, fault: read-error, for: 300ms}}
  - {at: 2100ms, get: {key: b, through: node3, consistency: local}}
  - {at: 2200ms, get: {key: a, through: node3, consistency: local}}
  - {at: 4s, get: {key: b, through: node3, consistency: local, answer: "value:v"}}
  - {at: 5s, scale: 1}
  - {at: 15s, check: {partitions: 1}}
  - {at: 16s, set: {key: a, value: w, through: node3, answer: ok}}
  - {at: 17s, get: {key: a, through: node3, consistency: local, answer: "value:w"}}
duration: 20s
