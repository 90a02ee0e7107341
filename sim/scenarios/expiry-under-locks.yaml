about: |-
  Given two partitions whose slow disks keep them locked most of the time, with few revisions to spare,
  when transactions across them set, renew and read keys that expire meanwhile,
  then each key follows the clock of its own partition, and watchers get every change in order.
defaults: bare
nodes: 2
partitions: 2
disk: 5ms..25ms
tuning: {locked-revisions: 1}
store: {workloads: [untagged, transactions, expiry, watches], rate: 80/s}
duration: 1500ms
