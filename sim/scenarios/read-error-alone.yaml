about: |-
  Given a single node with all data,
  when its disk cannot be read for a moment,
  then requests fail for that time, and no longer.
defaults: bare
nodes: 1
tuning: {value-cache: 0B, lazy-flush: 1ms}
clients: {rate: 50/s, retries: 2}
steps:
  - {at: 1s, set: {key: k, value: v, answer: ok}}
  - {at: 2s, disk: {node: node1, fault: read-error, for: 500ms}}
  - {at: 6s, get: {key: k, answer: "value:v"}}
  - {at: 7s, set: {key: k, value: w, answer: ok}}
duration: 8s
