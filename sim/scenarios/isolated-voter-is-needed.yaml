about: |-
  Given five nodes that all vote on the map, two of which cannot reach each other,
  when one of these two and another node are lost,
  then the other three can still change the map.
defaults: bare
nodes: 5
replicas: 5
tuning: {replace-after: 1s}
steps:
  - {at: 2s, cut-one-way: {from: [node1], to: [node5]}}
  - {at: 2s, cut-one-way: {from: [node5], to: [node1]}}
  - {at: 20s, crash: node1}
  - {at: 20s, crash: node2}
  - {at: 30s, scale: 2}
  - {at: 30s, check: {partitions: 2, within: 20s}}
duration: 52s
expect: {lost: [node1, node2]}
