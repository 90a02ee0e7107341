about: |-
  Given a hidden node that was away while the only public node was admitted,
  when it returns, and can connect to no member of its own map,
  then it takes the public node's map after a minute, and is relayed.
defaults: bare
nodes: 4
replicas: 3
late: [node4]
steps:
  - {at: 1s, crash: node3}
  - {at: 2s, start: node4}
  - {at: 5s, homes: [[node1, node2], [node3]]}
  - {at: 6s, start: node3}
duration: 8s
