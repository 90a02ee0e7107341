about: |-
  Given clients that take points of a backup, while others write to several databases,
  when the transaction coordinator's requests reach one master late, so that its exports open after the others,
  then no point has a write and lacks an earlier one.
defaults: bare
partitions: 4
groups: [[node1], [node2], [node3]]
store: {workloads: [backups, transactions], rate: 200/s}
steps:
  - {at: 0s, link: {from: node1, to: node2, delay: 40ms, for: 3s}}
duration: 3s
