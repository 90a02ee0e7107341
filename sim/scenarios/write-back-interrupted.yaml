about: |-
  Given write-backs that take many turns,
  when partitions split and merge, a state cannot be read, and a node stops meanwhile,
  then each write-back is committed before the next state, or is dropped with its state.
defaults: bare
tuning: {write-back-bytes-per-ms: 1, lazy-flush: 200ms, value-cache: 0B}
clients: {rate: 150/s, keys: 60}
steps:
  - {at: 500ms, scale: 2}
  - {at: 1s, disk: {node: node2, fault: read-error, for: 100ms}}
  - {at: 1500ms, scale: 1}
  - {at: 2s, stop: node3}
duration: 2500ms
