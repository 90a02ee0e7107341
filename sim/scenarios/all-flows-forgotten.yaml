about: |-
  Given three nodes that are connected through one firewall,
  when the firewall restarts and drops the packets of all connections that it does not know,
  then all nodes reconnect, although no third node can confirm that a peer is alive, and clients of every node are served within seconds.
defaults: bare
steps:
  - {at: 5s, set: {key: k, value: one, through: node2, answer: ok}}
  - {at: 6s, forget-flows: {from: node1, to: node2}}
  - {at: 6s, forget-flows: {from: node1, to: node3}}
  - {at: 6s, forget-flows: {from: node2, to: node3}}
  - {after: 5s, set: {key: k, value: two, through: node1, timeout: 500ms, answer: ok}}
  - {after: 10ms, set: {key: k, value: three, through: node2, timeout: 500ms, answer: ok}}
  - {after: 10ms, set: {key: k, value: four, through: node3, timeout: 500ms, answer: ok}}
duration: 15s
