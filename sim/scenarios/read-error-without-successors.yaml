about: |-
  Given a master whose slaves cannot keep up at the moment,
  when its own disk cannot be read for a while,
  then requests fail for that time, and no replica is lost.
defaults: bare
tuning: {value-cache: 0B, lazy-flush: 1ms}
clients: {rate: 50/s, retries: 2}
steps:
  - {at: 2s, disk: {node: node2, fault: stall, for: 1s}}
  - {at: 2s, disk: {node: node3, fault: stall, for: 1s}}
  - {at: 2100ms, disk: {node: node1, fault: read-error, for: 500ms}}
  - {at: 8s, set: {key: k, value: v, through: node1, answer: ok}}
duration: 10s
