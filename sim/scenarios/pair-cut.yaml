about: |-
  Given two nodes that can never reach each other, where one is the master of a partition and the other has a replica or none,
  when clients send requests to the other one,
  then they are served over a connection that a third node relays.
defaults: bare
nodes: 4
replicas: 3
partitions: 2
circuit-relay: true
clients: {rate: 40/s, retries: 0, timeout: 4s}
steps:
  - {at: 1s, cut: [[node1], [node2]]}
  - {at: 12s, set: {key: a, value: one, through: node1, timeout: 4s, answer: ok}}
  - {at: 12s, set: {key: b, value: one, through: node1, timeout: 4s, answer: ok}}
  - {at: 12s, set: {key: a2, value: one, through: node2, timeout: 4s, answer: ok}}
  - {at: 12s, set: {key: b2, value: one, through: node2, timeout: 4s, answer: ok}}
  - {at: 17s, get: {key: a, through: node2, timeout: 4s, answer: ok}}
  - {at: 17s, get: {key: b, through: node2, timeout: 4s, answer: ok}}
  - {at: 17s, get: {key: a2, through: node1, timeout: 4s, answer: ok}}
  - {at: 17s, get: {key: b2, through: node1, timeout: 4s, answer: ok}}
duration: 22s
