about: |-
  Given a slave whose read index is in flight on a slow link,
  when a write is acknowledged and a second client then reads through that slave,
  then the second read gets a read index of its own, and the new value.
defaults: bare
steps:
  - {at: 1s, set: {key: k, value: old, through: node1, answer: ok}}
  - {at: 2s, link: {from: node1, to: node3, delay: 300ms, for: 3s}}
  - {at: 3s, get: {key: k, through: node3}}
  - {at: 3050ms, set: {key: k, value: new, through: node1, answer: ok}}
  - {at: 3200ms, get: {key: k, through: node3, answer: 'value:new'}}
duration: 6s
