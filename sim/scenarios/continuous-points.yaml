about: |-
  Given clients that take one point of a backup after another, while others transfer, clear and change large collections,
  when masters are killed and the partitions split,
  then each point, read as the changes since an earlier one, is a state that the whole cluster had at one time.
defaults: bare
partitions: 2
replicas: 3
store: {workloads: [backups, large-collections, untagged, transactions, expiry], rate: 30/s, timeout: 200ms..300ms}
tuning: {value-cache: 1MiB, lazy-flush: 500ms}
steps:
  - {at: 1s, crash: {node: master of 1, loses: nothing, restart: 300ms}}
  - {at: 2500ms, scale: 4}
  - {at: 4s, crash: {node: master of 0, restart: 300ms}}
duration: 6s
