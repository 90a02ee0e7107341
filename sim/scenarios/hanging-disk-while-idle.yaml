about: |-
  Given a cluster without any writes,
  when the disk of the node that is the master of all partitions hangs,
  then this is noticed without a write: other nodes become masters before the next one arrives, and it succeeds at once.
defaults: bare
partitions: 4
clients: {rate: 0/s}
steps:
  - at: 3s
    check: {master: node1, partition: 3, within: 5s}
  - at: 5s
    set: {key: k, value: before, through: node1, answer: ok}
  - at: 20s
    disk: {node: node1, fault: stall, for: 60s}
  - after: 15s
    check: {no-master-among: [node1]}
  - after: 0s
    set: {key: k, value: v, through: node2, timeout: 1s, answer: ok}
duration: 40s
