about: |-
  Given replicas without keys, whose last deletes are still only in memory,
  when a node joins, and some of the replicas move to it,
  then their old nodes drop those deletes.
defaults: bare
nodes: 4
joiners: [node4]
partitions: 4
replicas: 3
tuning: {lazy-flush: 10s}
clients: {rate: 0/s}
steps:
  - {at: 100ms, set: {key: a, value: v, through: node1, answer: ok}}
  - {at: 100ms, set: {key: b, value: v, through: node1, answer: ok}}
  - {at: 300ms, delete: {key: a, through: node1, answer: ok}}
  - {at: 300ms, delete: {key: b, through: node1, answer: ok}}
  - {at: 500ms, start: node4}
duration: 8s
