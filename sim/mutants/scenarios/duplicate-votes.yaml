about: |-
  Given two of five nodes that are cut off together, with a link between them that is slower than a heartbeat,
  when every vote request is resent and replied to several times,
  then each voter counts only once: the two never elect a master.
defaults: bare
nodes: 5
tuning: {heartbeat: 20ms, election-timeout-min: 300ms, election-timeout-max: 600ms}
network: {cut-noticed: 50ms}
clients: 50/s
steps:
  - {at: 1s, link: {from: node1, to: node2, delay: 60ms}}
  - {at: 1s, link: {from: node2, to: node1, delay: 60ms}}
  - {at: 1s, cut: [[node1, node2], [node3, node4, node5]]}
  - at: 3s
    check: {no-master-among: [node1, node2]}
  - at: 5s
    check: {no-master-among: [node1, node2]}
  - at: 7s
    check: {no-master-among: [node1, node2]}
  - at: 9s
    check: {no-master-among: [node1, node2]}
  - at: 9s
    check: {one-master: 0, within: 3s}
duration: 12s
