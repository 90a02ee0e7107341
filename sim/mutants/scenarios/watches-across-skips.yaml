about: |-
  Given watches on keys that clients write,
  when all partitions skip revisions, as for a restore,
  then each watch gets a reset, and misses no later change.
defaults: bare
partitions: 2
store: {workloads: [backups, transactions, watches], rate: 60/s}
duration: 2s
