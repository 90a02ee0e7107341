about: |-
  Given disks so slow that short waits end before the master makes an offer, and no cache of values,
  when a command waits for an empty list and for one with elements in another bucket,
  then it does not time out.
nodes: 1
disk: 20ms..40ms
tuning: {value-cache: 0B, lazy-flush: 1ms}
store: {workloads: [untagged, collections], rate: 50/s}
duration: 3s
