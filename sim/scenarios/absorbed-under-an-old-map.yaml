about: |-
  Given a slave that has absorbed a partition and restarted, and whose map still lists that partition,
  when it misses the next split, and receives a snapshot before it gets a newer map,
  then it does not re-create the absorbed partition without its term and vote.
defaults: bare
nodes: 6
partitions: 2
tuning: {log-retain: 500B, log-min: 500B, lazy-flush: 0s}
clients: {rate: 50/s, keys: 20, retries: 2}
steps:
  - {at: 1s, scale: 1}
  # The map must not change until node6 has restarted and completed its handshakes.
  - {on: absorb-committed, disk: {node: node2, fault: stall, for: 250ms}}
  - {on: absorb-committed, disk: {node: node3, fault: stall, for: 250ms}}
  - {on: absorb-committed, disk: {node: node4, fault: stall, for: 250ms}}
  - {on: absorb-applied, node: node6, delay: 1ms, crash: {node: node6, loses: nothing, restart: 1ms}}
  - {after: 50ms, lose-frames: {to: node6, channel: cluster, for: 6s}}
  - {after: 0s, lose-frames: {to: node6, channel: replication, for: 4s}}
  - {after: 1s, scale: {partitions: 2, through: node1}}
  - {at: 8s, check: {partitions: 2, within: 15s}}
duration: 9s
