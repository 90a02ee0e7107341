about: |-
  Given one partition, and programs and blocking commands on keys without a common tag,
  when it splits while the master gets no requests, and stays split,
  then only the transaction coordinator runs programs that span buckets, and no command misses its wake-up.
store: {workloads: [untagged, collections], rate: 40/s}
duration: 1200ms
steps:
  - {at: 700ms, lose-frames: {to: master of 0, channel: kv, for: 200ms}}
  - {at: 800ms, scale: {partitions: 2, through: master of 0}}
