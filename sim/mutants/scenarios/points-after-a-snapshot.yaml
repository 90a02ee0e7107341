about: |-
  Given a slave that has tracked the changes since a point,
  when it misses writes, catches up by a snapshot without a restart, and the master is killed,
  then as the new master it offers no changes since a point from before its snapshot.
defaults: bare
store: {workloads: [backups, transactions], rate: 30/s, timeout: 200ms..300ms}
tuning: {log-retain: 1B, log-min: 1B}
steps:
  - {at: 1s, isolate: node3}
  - {at: 3s, heal: }
  # So node2 falls behind, and only node3 can be elected.
  - {at: 3001ms, cut-one-way: {from: node1, to: node2}}
  - {on: installed, node: node3, partition: 0, from: 3s, delay: 20ms, crash: {node: master of 0, restart: 2s}}
duration: 6s
