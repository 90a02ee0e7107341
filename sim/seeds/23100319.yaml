# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: a late clear
about: |-
  A clear is held up in the network until its client has given up, and then deletes keys that were written after healing. That is allowed.
  Made after seed 23100318 of --store.
defaults: bare
nodes: 3
partitions: 4
replicas: 0
store: {workloads: [clears], rate: 800/s, timeout: 100ms..200ms}
duration: 1s
steps:
  - at: 700ms
    link: {from: node3, to: node1, for: 300ms, delay: 900ms}
