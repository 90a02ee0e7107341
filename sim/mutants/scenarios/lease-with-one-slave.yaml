about: |-
  Given a master of five nodes that reads under a lease, and receives the responses of three slaves late,
  when these three no longer receive its messages and elect another master,
  then its lease has expired, although the fourth slave still renews its promise.
defaults: bare
nodes: 5
tuning: {heartbeat: 200ms, election-timeout-min: 3s, election-timeout-max: 3050ms, clock-drift-percent-max: 1}
network: {cut-noticed: 30s}
clients: {rate: 50/s, keys: 1, sets: 1, deletes: 0, gets: 1, timeout: 200ms..1s}
steps:
  - {at: 1s, link: {from: all, to: node1, delay: 1500ms}}
  - {at: 1s, link: {from: node2, to: node1, delay: 1ms}}
  - {at: 5s, cut-one-way: {from: [node1, node2], to: [node3, node4, node5]}}
  - {at: 5s, cut-one-way: {from: [node3, node4, node5], to: [node2]}}
duration: 12s
