about: |-
  Given a cluster that two nodes have bootstrapped,
  when two more start alike, and meet each other long before they reach a member,
  then they bootstrap no second cluster, but join.
defaults: bare
nodes: 4
alike: {expected: 2}
replicas: 3
steps:
  - {at: 0s, start: node1}
  - {at: 0s, start: node2}
  - {at: 1s, link: {from: node1, to: all, delay: 100ms}}
  - {at: 1s, link: {from: node2, to: all, delay: 100ms}}
  - {at: 2s, start: node3}
  - {at: 2s, start: node4}
duration: 4s
