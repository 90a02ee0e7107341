about: |-
  Given a slave outside the quick quorum, whose entries are held back until the next heartbeat,
  when a client reads through it just after a write,
  then the master sends the missing entries with the read index, and the read does not wait for that heartbeat.
defaults: bare
steps:
  - {at: 2000ms, set: {key: k, value: v0, through: node1, answer: ok}}
  - {after: 5ms, get: {key: k, through: node3, timeout: 20ms, answer: 'value:v0'}}
  - {at: 2130ms, set: {key: k, value: v1, through: node1, answer: ok}}
  - {after: 5ms, get: {key: k, through: node3, timeout: 20ms, answer: 'value:v1'}}
  - {at: 2260ms, set: {key: k, value: v2, through: node1, answer: ok}}
  - {after: 5ms, get: {key: k, through: node3, timeout: 20ms, answer: 'value:v2'}}
duration: 3s
