about: |-
  Given four partitions whose master has a disk that hangs while its process still runs,
  when clients write and read through all nodes, including that one,
  then all its masterships, including the coordinator's, move to nodes with working disks within seconds, and do not return before its
  disk has worked for a while; reads through it continue.
defaults: bare
partitions: 4
tuning: {heartbeat: 30ms, election-timeout-min: 300ms, election-timeout-max: 600ms}
clients: {rate: 50/s, keys: 50, timeout: 4s..5s}
steps:
  - at: 3s
    check: {master: node1, partition: 3, within: 5s}
  - at: 5s
    set: {key: k, value: before, through: node1, answer: ok}
  - after: 0s
    disk: {node: node1, fault: stall, for: 5s}
  - after: 100ms
    set: {key: k, value: v, through: node2, timeout: 1s, answer: ok}
  - after: 900ms
    check: {no-master-among: [node1]}
  - after: 0s
    get: {key: k, through: node1, timeout: 500ms, answer: value:v}
  - after: 2s
    set: {key: k, value: w, through: node1, timeout: 500ms, answer: ok}
  - after: 500ms
    get: {key: k, through: node1, timeout: 500ms, answer: value:w}
  - at: 20s
    check: {no-master-among: [node1]}
  - at: 28s
    check: {master: node1, partition: 3, within: 5s}
duration: 35s
expect: {acknowledged-min: 700, master-changes-max: 8}
