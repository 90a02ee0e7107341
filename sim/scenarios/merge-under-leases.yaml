about: |-
  Given two partitions with different masters that read under leases,
  when they are merged, and the master of the right one is cut off before it learns of that,
  then it does not serve reads of the sealed partition, because the left one's master accepts writes for it by now.
defaults: bare
partitions: 2
nodes: 5
tuning: {heartbeat: 300ms, election-timeout-min: 900ms, election-timeout-max: 1800ms, clock-drift-percent-max: 1}
clients: {rate: 400/s, keys: 4, sets: 1, deletes: 0, gets: 1, timeout: 200ms..1s}
steps:
  - {at: 1s, crash: {node: node1, restart: 200ms}}
  - {at: 2s, scale: 1}
  - {on: absorb-appended, isolate: master of 1}
  - {at: 5s, heal: }
  - {at: 6s, check: {partitions: 1, within: 10s}}
duration: 8s
