about: |-
  Given a participant that gets its commits late, and may use only three revisions under a lock,
  when clients read and write single keys among transactions across partitions,
  then nothing gets past a lock.
defaults: bare
partitions: 2
groups: [[node1, node2, node3], [node2, node3, node1]]
turn: 200us
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, locked-revisions: 3}
duration: 800ms
steps:
  - at: 0s
    link: {from: node1, to: node2, delay: 5ms}
  - at: 0s
    list-append: 500/s
