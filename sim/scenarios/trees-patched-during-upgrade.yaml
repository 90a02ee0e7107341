about: |-
  Given three nodes that know only cluster version 1, and clients of collections,
  when the nodes are upgraded one by one,
  then no patch overwrites single bytes until all three can decode that.
store: {workloads: [upgrade, collections], rate: 40/s}
steps:
  - {at: 200ms, upgrade: node1}
  - {at: 600ms, upgrade: node2}
  - {at: 2s, upgrade: node3}
duration: 4s
