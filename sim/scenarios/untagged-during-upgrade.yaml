about: |-
  Given one partition on nodes that know only cluster version 1, and clients with keys that have no common tag,
  when the nodes are upgraded one by one,
  then nothing that spans buckets is logged until all of them can apply it.
store: {workloads: [upgrade, untagged, collections], rate: 15/s}
duration: 2s
steps:
  - {at: 100ms, upgrade: node1}
  - {at: 300ms, upgrade: node2}
  - {at: 1200ms, upgrade: node3}
