about: |-
  Given three nodes, where nothing that the master sends to one slave arrives any more, while everything else does,
  when this lasts permanently,
  then the master stays, and from the fifth second on clients of every node are served: the third node relays the slave's connection.
defaults: bare
circuit-relay: true
clients: {rate: 30/s, timeout: 4s}
steps:
  - {at: 2s, cut-one-way: {from: [node1], to: [node2]}}
  - {at: 7s, set: {key: a, value: one, through: node2, timeout: 500ms, answer: ok}}
  - {at: 7s, set: {key: b, value: one, through: node1, timeout: 500ms, answer: ok}}
  - {at: 7s, set: {key: c, value: one, through: node3, timeout: 500ms, answer: ok}}
  - {at: 9s, get: {key: b, through: node2, timeout: 500ms, answer: "value:one"}}
  - {at: 58s, set: {key: a, value: two, through: node2, timeout: 500ms, answer: ok}}
  - {at: 59s, get: {key: a, through: node1, timeout: 500ms, answer: "value:two"}}
  - {at: 59s, get: {key: a, through: node2, timeout: 500ms, answer: "value:two"}}
duration: 60s
expect: {master-changes-max: 0, acknowledged-min: 800}
