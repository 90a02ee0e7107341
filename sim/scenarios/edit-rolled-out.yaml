about: |-
  Given an edit of the file that one node has proposed, and a later command that changes the same setting,
  when the other nodes are restarted with the edited file,
  then the cluster keeps following the command.
defaults: bare
nodes: 3
replicas: 3
partitions: 1
steps:
  - {at: 1s, edit: {node: node1, partitions: 2}}
  - {at: 2s, check: {partitions: 2, within: 6s}}
  - {at: 8s, scale: 4}
  - {at: 11s, edit: {node: node2, like: node1}}
  - {at: 15s, edit: {node: node3, like: node1}}
  - {at: 21s, check: {partitions: 4}}
duration: 22s
