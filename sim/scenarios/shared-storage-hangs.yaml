about: |-
  Given a cluster with all its disks on one storage system, which hangs for ten seconds and is very slow for another ten,
  when clients write,
  then no mastership moves, because no other node would be better, and writes continue as soon as the storage works.
defaults: bare
partitions: 4
disk: 300us..300us
clients: {rate: 100/s, keys: 50, timeout: 4s..5s}
steps:
  - at: 3s
    check: {master: node1, partition: 0, within: 5s}
  - {at: 8s, disk: {node: node1, fault: stall, for: 10s}}
  - {at: 8s, disk: {node: node2, fault: stall, for: 10s}}
  - {at: 8s, disk: {node: node3, fault: stall, for: 10s}}
  - {at: 20s, disk: {node: node1, fault: slow, factor: 1000, for: 10s}}
  - {at: 20s, disk: {node: node2, fault: slow, factor: 1000, for: 10s}}
  - {at: 20s, disk: {node: node3, fault: slow, factor: 1000, for: 10s}}
  - at: 18500ms
    set: {key: k, value: v, through: node2, timeout: 1s, answer: ok}
  - at: 31s
    set: {key: k, value: w, through: node2, timeout: 1s, answer: ok}
duration: 40s
expect: {acknowledged-min: 1000, master-changes-max: 0}
