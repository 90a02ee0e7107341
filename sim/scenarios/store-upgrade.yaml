about: |-
  Given three nodes with clients, and a release that knows the next cluster version,
  when two are upgraded while the third is down, and the third comes back old and is upgraded last,
  then the cluster version does not rise until all three know it, and no write is lost.
defaults: bare
store: {workloads: [upgrade, expiry], rate: 60/s}
steps:
  - {at: 200ms, upgrade: node1}
  - {at: 1s, upgrade: node2}
  - {at: 2s, stop: node3}
  - {at: 6s, start: node3}
  - {at: 7s, upgrade: node3}
duration: 9s
