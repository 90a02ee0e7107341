about: |-
  Given six nodes in two groups of three, each with half of the partitions,
  when one group loses its majority,
  then its partitions reject requests, and the other group's continue, through any running node.
nodes: 6
partitions: 2
groups: [[node1, node2, node3], [node4, node5, node6]]
clients: {rate: 50/s, keys: 20}
steps:
  - at: 2s
    crash: {node: node1, loses: everything}
  - at: 2s
    crash: {node: node2, loses: everything}
  # "b" is in partition 0, "a" in partition 1
  - at: 6s
    set: {key: b, value: refused, through: node3, timeout: 1s, answer: unavailable}
  - at: 6s
    set: {key: a, value: served, through: node3, timeout: 3s, answer: ok}
  - at: 6s
    set: {key: a, value: served again, through: node5, timeout: 3s, answer: ok}
  - at: 10s
    start-all:
  - at: 10s
    set: {key: b, value: back, through: node6, timeout: 20s, answer: ok}
duration: 30s
