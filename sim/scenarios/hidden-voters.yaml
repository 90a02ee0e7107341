about: |-
  Given a cluster whose only public member has no vote on the map,
  when a node starts in another home, and so reaches no voter,
  then the public member passes its request for admission on.
defaults: bare
nodes: 5
replicas: 3
late: [node4]
steps:
  - {at: 1s, homes: [[node1, node2, node3], [node4]]}
  - {at: 2s, start: node4}
duration: 4s
