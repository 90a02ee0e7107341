about: |-
  Given one partition, and transactions on keys without a common tag, many of them with idempotency keys,
  when it splits while the master gets no requests and a slave no responses, and is merged again,
  then each takes effect once or not at all, and those that the split has rejected move to the coordinator.
defaults: bare
store: {workloads: [untagged, transactions, counters, slots, watches, backups], rate: 30/s}
duration: 1500ms
steps:
  - {at: 300ms, lose-frames: {to: node2, channel: kv, for: 300ms}}
  - {at: 400ms, scale: {partitions: 4, through: node1}}
  - {on: map-split-appended, lose-frames: {to: master of 0, channel: kv, for: 100ms}}
  - {at: 850ms, cancel-plan: node1}
