about: |-
  Given two partitions whose slow disk keeps them locked most of the time,
  when programs across them, some of them long, change, rename and delete large collections,
  then no record of a tree is leaked or lost.
defaults: bare
nodes: 1
partitions: 2
disk: 2ms..10ms
tuning: {inline-work-max: 1000}
store: {workloads: [untagged, collections], rate: 50/s}
duration: 2s
