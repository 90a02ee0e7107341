about: |-
  Given clients that read exports of partitions slowly, while others write, renew and clear keys,
  when the partition splits and a node crashes,
  then each export has exactly the keys of one point of its partition's log.
defaults: bare
store: {workloads: [transactions, expiry, backups], rate: 80/s}
steps:
  - {at: 800ms, scale: 2}
  - {at: 1800ms, crash: {node: node2, restart: 300ms}}
duration: 3s
