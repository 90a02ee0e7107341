about: |-
  Given a partition that is sealed in order to be merged,
  when the disk of one of its slaves stalls, so that not all replicas have the seal,
  then the seal is removed after two seconds, the partition accepts writes again, and it is merged once the disk works.
defaults: bare
partitions: 2
clients: {rate: 50/s, keys: 50, retries: 3}
steps:
  - {at: 1s, scale: 1}
  - {on: seal-appended, disk: {node: slave of 1, fault: stall, for: 6s}}
  - {on: unseal-applied, delay: 100ms, check: {one-master: 1, within: 1s}}
  - {at: 2s, check: {partitions: 1, within: 28s}}
duration: 32s
