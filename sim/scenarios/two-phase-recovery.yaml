about: |-
  Given a participant that is locked, and keeps its quorum,
  when the coordinator's partition loses its quorum permanently, and is recovered,
  then no lock remains, and later transactions are strictly serializable.
defaults: bare
nodes: 4
partitions: 2
groups: [[node1, node2, node3], [node4, node3, node2]]
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms}
duration: 1500ms
steps:
  - at: 0s
    list-append: 40/s
  - on: decide-appended
    nth: 2
    recover: [node1, node2]
