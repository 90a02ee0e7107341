about: |-
  Given two slaves whose disks hung for a while and work again, but are not trusted with masterships yet,
  when the master's disk hangs as well,
  then writes continue: the slaves' disks are a majority, and the master waits only briefly for its own flush.
defaults: bare
clients: {rate: 50/s, keys: 20, timeout: 4s..5s}
steps:
  - at: 2s
    check: {master: node1, partition: 0, within: 5s}
  - {at: 3s, disk: {node: node2, fault: stall, for: 3s}}
  - {at: 3s, disk: {node: node3, fault: stall, for: 3s}}
  - {at: 9s, disk: {node: node1, fault: stall, for: 5s}}
  - at: 9200ms
    set: {key: k, value: v, through: node2, timeout: 500ms, answer: ok}
  - at: 12s
    set: {key: k, value: w, through: node3, timeout: 500ms, answer: ok}
  - at: 13s
    get: {key: k, through: node1, timeout: 500ms, answer: value:w}
duration: 16s
expect: {master-changes-max: 0}
