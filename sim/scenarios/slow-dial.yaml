about: |-
  Given a node whose link to the only replica is slow, and whose connection has just been reset,
  when a write times out while the node is reconnecting,
  then its outcome is unknown, because the write is sent once the node is connected, and takes effect.
defaults: bare
nodes: 2
groups: [[node1]]
steps:
  - {at: 1s, link: {from: node1, to: node2, delay: 400ms}}
  - {at: 1s, link: {from: node2, to: node1, delay: 400ms}}
  - {at: 4s, reset: {from: node2, to: node1}}
  - {at: 4500ms, set: {key: k, value: late, through: node2, timeout: 300ms, answer: unknown}}
  - {at: 8s, get: {key: k, through: node1, answer: value:late}}
