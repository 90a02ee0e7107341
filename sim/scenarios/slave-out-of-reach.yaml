about: |-
  Given five nodes and three replicas, one of them on a node that runs but can never be reached by its master,
  when the network is not repaired, and another of the three machines is lost later,
  then the replica has been created on another node meanwhile, and writes continue.
defaults: bare
nodes: 5
replicas: 3
tuning: {replace-after: 1s}
clients: 10/s
steps:
  - {at: 2s, check: {master: node1, partition: 0, within: 5s}}
  - {at: 3s, cut-one-way: {from: [node1], to: [node2]}}
  - {at: 3s, cut-one-way: {from: [node2], to: [node1]}}
  - {at: 30s, crash: node3}
  - {at: 34s, set: {key: a, value: v, through: node1, answer: ok}}
duration: 40s
expect: {lost: [node3]}
