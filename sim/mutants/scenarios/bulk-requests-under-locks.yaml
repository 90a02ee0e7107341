about: |-
  Given two partitions whose slow disk keeps them locked most of the time,
  when clients write blocks, and clear, scan and count database 0,
  then all of these wait for the locks.
defaults: bare
nodes: 1
partitions: 2
disk: 5ms..25ms
store: {workloads: [untagged, transactions, blocks, clears, scans], rate: 150/s}
duration: 2s
