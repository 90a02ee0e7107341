about: |-
  Given two partitions that are being merged, and slaves that the coordinator's decision has not reached,
  when their master dies as soon as its log has the command to absorb the right one, and one of these slaves becomes master,
  then the new master waits for a newer map, and does not split the partition again.
defaults: bare
nodes: 5
partitions: 2
groups: [[node3, node4, node5]]
clients: {rate: 100/s, keys: 20, retries: 2}
steps:
  - {at: 1s, scale: 1}
  - {on: map-commit-merge-appended, cut-one-way: {from: node1, to: node4}}
  - {on: map-commit-merge-appended, cut-one-way: {from: node1, to: node5}}
  - {on: map-commit-merge-appended, cut-one-way: {from: node2, to: node4}}
  - {on: map-commit-merge-appended, cut-one-way: {from: node2, to: node5}}
  - {on: absorb-appended, nth: 2, crash: {node: node3, restart: 3s}}
  - {at: 5s, heal: }
  - {at: 5s, check: {partitions: 1, within: 15s}}
duration: 20s
