about: |-
  Given a node that a second one has joined, which is then down for a moment,
  when the first one is lost permanently, and an operator recovers the cluster,
  then the second one has every acknowledged write.
defaults: bare
nodes: 2
replicas: 3
joiners: [node2]
steps:
  - {at: 0s, start: node2}
  - {at: 5s, set: {key: k, value: v, through: node1, answer: ok}}
  - {at: 6s, crash: node2}
  - {at: 6100ms, set: {key: other, value: w, through: node1, timeout: 1s, answer: failed}}
  - {at: 8s, crash: node1}
  - {at: 8s, start: node2}
  - {at: 9s, recover: [node1]}
  - {at: 9s, get: {key: k, through: node2, timeout: 20s, answer: "value:v"}}
duration: 30s
