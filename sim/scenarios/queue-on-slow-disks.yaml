about: |-
  Given workers that wait for jobs through all nodes, and disks so slow that several of them arrive during one commit,
  when two of them want the last job, and another job follows,
  then the one that lost gets it, and not one that came later. Made after seed 14 of --collections.
defaults: bare
partitions: 1
disk: 20ms..40ms
store: {workloads: [queues], rate: 60/s}
duration: 1s
