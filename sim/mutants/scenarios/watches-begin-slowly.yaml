about: |-
  Given watches that begin at a node which already follows some of their buckets,
  when the heads of other nodes' partitions take long, and the node's own partition changes meanwhile,
  then no watch gets one of these changes and misses a later one.
defaults: bare
nodes: 2
partitions: 2
replicas: 1
network: {delay: 100ms}
store: {workloads: [expiry, watches], rate: 150/s}
duration: 4s
