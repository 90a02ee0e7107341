about: |-
  Given a slow disk, and a node that builds its Bloom filters again after each restart,
  when keys are read and created during the scans,
  then no key that exists is taken for absent.
nodes: 1
disk: 40ms..60ms
tuning: {value-cache: 1500B, lazy-flush: 1ms}
store: {workloads: [transactions], rate: 150/s}
steps:
  - {at: 700ms, crash: {node: node1, restart: 10ms}}
duration: 2s
