about: |-
  Given a node with a slow disk, whose replica was moved away while it was down,
  when it crashes after it has recorded the replica as retired, but before it has deleted the data,
  then its next process deletes the data.
nodes: 4
replicas: 3
disk: 2ms..2ms
tuning: {replace-after: 2s}
steps:
  - {at: 1s, set: {key: k, value: v, answer: ok}}
  - {at: 2s, stop: node2}
  # Each flush takes 400 ms, so the record is durable and the data still there from 1.4 s to 2.2 s after the start.
  - {at: 15s, disk: {node: node2, fault: slow, factor: 200, for: 3s}}
  - {at: 15s, start: node2}
  - {after: 1800ms, crash: {node: node2, loses: everything, restart: 2s}}
duration: 20s
