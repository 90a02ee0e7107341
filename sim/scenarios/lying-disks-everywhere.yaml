about: |-
  Given a cluster in which all disks lie about fsync,
  when all nodes lose power at once,
  then acknowledged writes are lost, which no protocol can prevent. The simulator must notice that, or it checks nothing (NATS 2025).
defaults: bare
clients: {rate: 200/s, keys: 4, sets: 8, deletes: 0, gets: 2}
steps:
  - {at: 1s, disk: {node: node1, fault: lies}}
  - {at: 1s, disk: {node: node2, fault: lies}}
  - {at: 1s, disk: {node: node3, fault: lies}}
  - at: 6s
    crash-all: {loses: everything, restart: 300ms}
duration: 12s
expect:
  violated: [applied-once, linearizability, commit-monotonic, committed-kept, committed-prefix, leader-completeness, log-matching, revision-order, stated-age, state-hash, term-monotonic, vote-once]
  lost: [node1, node2, node3]
