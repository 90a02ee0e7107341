about: |-
  Given one node with one partition,
  when clients send programs with rollback, and duplicates of them,
  then each runs at most once, and completely or not at all.
nodes: 1
partitions: 1
store: {workloads: [untagged, retried-programs], rate: 80/s}
tuning: {inline-work-max: 60}
duration: 1s
