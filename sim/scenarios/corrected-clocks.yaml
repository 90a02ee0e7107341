about: |-
  Given clients that set keys with an expiry, and wall clocks that were all far ahead for a moment,
  when the partition splits, a master crashes, all nodes lose their power, and the halves merge,
  then keys expire at the true time and report it, and none comes back.
defaults: bare
store: {workloads: [wrong-clocks], rate: 25/s}
steps:
  - {at: 8s, scale: 2}
  - {at: 9s, crash: {node: master of 0, restart: 1s}}
  - {at: 12s, crash-all: {loses: everything, restart: 3s}}
  - {at: 17s, scale: 1}
  - {at: 18s, check: {partitions: 1, within: 3s}}
duration: 21s
