about: |-
  Given three nodes of the version before transactions, with clients that also try what is new,
  when two are upgraded while the third is down, and the third comes back old and is upgraded last,
  then nothing new is logged until all three know it, no key is lost, and in the end everything works.
store: {workloads: [upgrade, expiry], rate: 60/s}
steps:
  - {at: 200ms, upgrade: node1}
  - {at: 1s, upgrade: node2}
  - {at: 2s, stop: node3}
  - {at: 6s, start: node3}
  - {at: 7s, upgrade: node3}
duration: 9s
