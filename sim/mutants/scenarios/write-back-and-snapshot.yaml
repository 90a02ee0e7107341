about: |-
  Given a slave that discards its state during a long write-back,
  when it gets a snapshot with a newer value of a frozen key,
  then that write-back is never committed.
defaults: bare
tuning: {write-back-bytes-per-ms: 1, lazy-flush: 100ms, value-cache: 0B, thrifty-delay: 0ms}
steps:
  - {at: 0s, cold-keys: 100}
  - {at: 0s, set: {key: k, value: old}}
  - {at: 200ms, disk: {node: node2, fault: read-error, for: 100ms}}
  - {at: 210ms, set: {key: other, value: v, through: node2}}
  - {at: 220ms, set: {key: k, value: new, through: node1}}
  - {at: 2s, set: {key: last, value: v}}
duration: 3s
