about: |-
  Given replicas that keep in memory what their scans have read,
  when keys are written, deleted and expire between the pages, and the partition splits,
  then every page shows the keys as they are.
defaults: bare
tuning: {value-cache: 4MiB}
store: {workloads: [transactions, expiry, scans], rate: 120/s}
steps:
  - {at: 800ms, scale: 2}
duration: 2s
