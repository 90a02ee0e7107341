about: |-
  Given five machines with three replicas of each partition, and a sixth node that has never been started,
  when one machine after another is lost permanently, each after the cluster has recovered from the previous loss, until two are left,
  then these two can still change the map, admit the sixth node, and survive another loss.
defaults: bare
nodes: 6
late: [node6]
replicas: 3
partitions: 2
tuning: {replace-after: 1s}
steps:
  - {at: 1s, crash: node5}
  - {at: 12s, crash: node4}
  - {at: 24s, crash: node1}
  - {at: 36s, start: node6}
  - {at: 46s, scale: 4}
  - {at: 46s, check: {partitions: 4, within: 20s}}
  - {at: 70s, crash: node2}
  - {at: 72s, set: {key: a, value: v, through: node3, timeout: 20s, answer: ok}}
  - {at: 75s, scale: 8}
  - {at: 75s, check: {partitions: 8, within: 20s}}
duration: 96s
expect: {lost: [node1, node2, node4, node5]}
