about: |-
  Given a node that bootstrapped a cluster alone,
  when others join it,
  then they still accept it under its identity, and it stays ready.
defaults: bare
nodes: 3
joiners: [node2, node3]
replicas: 3
clients: {rate: 20/s}
steps:
  - {at: 1s, start: node2}
  - {at: 2s, start: node3}
duration: 6s
