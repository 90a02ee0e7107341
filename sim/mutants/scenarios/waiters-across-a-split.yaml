about: |-
  Given more workers than jobs, and workers that name different empty lists before the one with the jobs,
  when the only partition splits until the jobs are in another one,
  then all workers are still served, even those whose keys it has separated.
defaults: bare
nodes: 1
store: {workloads: [untagged, queues], rate: 20/s}
duration: 2s
steps:
  - {at: 1900ms, scale: 8}
