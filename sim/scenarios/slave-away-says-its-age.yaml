about: |-
  Given a slave that was away while a value was replaced,
  when it is back and receives its master's heartbeats, but takes seconds to catch up,
  then the response to a local read states the age of the value, not the time since the last heartbeat.
defaults: bare
partitions: 1
network: {delay: 100ms}
tuning: {append-entries-max: 1, inflight-appends-max: 1}
clients: {rate: 4/s, sets: 1, deletes: 0, gets: 0}
steps:
  - {at: 1s, set: {key: k, value: old, through: node1, answer: ok}}
  - {at: 4s, crash: {node: node3, loses: nothing}}
  - {at: 18s, set: {key: k, value: new, through: node1, answer: ok}}
  - {at: 20s, start: node3}
  - {at: 21s, get: {key: k, through: node3, consistency: local}}
  - {at: 22s, get: {key: k, through: node3, consistency: local}}
  - {at: 23s, get: {key: k, through: node3, consistency: local}}
  - {at: 24s, get: {key: k, through: node3, consistency: local}}
  - {at: 26s, get: {key: k, through: node3, consistency: local}}
duration: 27s
