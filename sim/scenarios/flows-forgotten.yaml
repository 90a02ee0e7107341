about: |-
  Given three nodes, where one slave is connected to the master through a firewall,
  when the firewall forgets that connection and drops its packets,
  then the slave redials, although all others report that the master is alive, and its clients are served within seconds.
defaults: bare
steps:
  - {at: 5s, set: {key: k, value: one, through: node2, answer: ok}}
  - {at: 6s, forget-flows: {from: node1, to: node2}}
  - {after: 10ms, set: {key: k, value: two, through: node2, timeout: 5s, answer: ok}}
  - {after: 5s, set: {key: k, value: three, through: node2, timeout: 500ms, answer: ok}}
duration: 15s
