about: |-
  Given groups that were changed in the file of one node only,
  when another node is restarted with a file in which only the number of partitions is edited,
  then the cluster gets that number and keeps the newer groups.
defaults: bare
nodes: 3
groups: [[node1, node2, node3]]
partitions: 1
steps:
  - {at: 1s, edit: {node: node1, groups: [[node3, node2, node1]]}}
  - {at: 8s, edit: {node: node2, partitions: 2}}
  - {at: 9s, check: {partitions: 2, within: 10s}}
  - {at: 19s, check: {master: node3, within: 5s}}
duration: 25s
