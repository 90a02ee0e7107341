about: |-
  Given node1, which is the master and the coordinator, its slave node2, and node4 without a replica,
  when the links between node1 and these two are cut permanently,
  then their writes and reads succeed within five seconds, and a leave completes: other members relay their connections.
nodes: 6
replicas: 3
clients: {rate: 10/s, retries: 0, timeout: 5s}
steps:
  - {at: 11s, check: {master: node1}}
  - {at: 12s, cut: [[node1], [node2, node4]]}
  - {at: 12010ms, set: {key: k2, value: one, through: node2, timeout: 5s, answer: ok}}
  - {at: 12010ms, get: {key: absent, through: node2, timeout: 5s, answer: missing}}
  - {at: 12010ms, set: {key: k4, value: one, through: node4, timeout: 5s, answer: ok}}
  - {at: 12010ms, get: {key: absent, through: node4, timeout: 5s, answer: missing}}
  - {at: 18s, set: {key: k2, value: two, through: node2, timeout: 500ms, answer: ok}}
  - {at: 18s, set: {key: k4, value: two, through: node4, timeout: 500ms, answer: ok}}
  - {at: 19s, get: {key: k4, through: node2, timeout: 500ms, answer: "value:two"}}
  - {at: 19s, get: {key: k2, through: node4, timeout: 500ms, answer: "value:two"}}
  - {at: 20s, leave: {node: node3, through: node4}}
  - {at: 28s, check: {stopped: node3}}
duration: 29s
