about: |-
  Given a long write-back on every node,
  when no disk can be read for a while, so that the replicas apply their logs again from the stored state,
  then nothing of that write-back is left in memory.
defaults: bare
tuning: {write-back-bytes-per-ms: 1, lazy-flush: 100ms, value-cache: 0B}
steps:
  - {at: 0s, cold-keys: 100}
  - {at: 200ms, disk: {node: node1, fault: read-error, for: 4s}}
  - {at: 200ms, disk: {node: node2, fault: read-error, for: 4s}}
  - {at: 200ms, disk: {node: node3, fault: read-error, for: 4s}}
  - {at: 210ms, set: {key: k, value: v}}
duration: 7s
