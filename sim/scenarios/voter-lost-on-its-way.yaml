about: |-
  Given a cluster that gives the vote of a lost machine to another one,
  when that one is lost as well before it can vote,
  then a third one gets the vote, both can be declared lost, and the cluster survives another loss.
defaults: bare
nodes: 6
late: [node5, node6]
replicas: 3
partitions: 1
tuning: {replace-after: 1s}
steps:
  - {at: 1s, crash: node3}
  - {on: installing, partition: system, node: node4, crash: node4}
  - {at: 15s, start: node5}
  - {at: 25s, leave: node3}
  - {at: 25s, leave: node4}
  - {at: 40s, crash: node1}
  - {at: 42s, scale: 2}
  - {at: 42s, check: {partitions: 2, within: 20s}}
duration: 64s
expect: {lost: [node1, node3, node4, node6]}
