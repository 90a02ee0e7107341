about: |-
  Given one partition, and programs and blocking commands on keys without a common tag,
  when it splits while the master gets no requests, and stays split,
  then no program spans buckets after the split, and no command keeps waiting for keys that it has separated.
store: {workloads: [untagged, collections], rate: 40/s}
duration: 1200ms
steps:
  - {at: 700ms, lose-frames: {to: master of 0, channel: kv, for: 200ms}}
  - {at: 800ms, scale: {partitions: 2, through: master of 0}}
