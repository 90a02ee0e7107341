about: |-
  Given five nodes in two halves that are connected only through node3,
  when the master is in one half,
  then it keeps its majority through node3 and stays master.
defaults: bare
nodes: 5
clients: 50/s
steps:
  - at: 2s
    bridge: node3
  - at: 12s
    check: {master: node1}
  - at: 12s
    set: {key: k, value: v, through: node2, answer: ok}
  - at: 15s
    heal:
duration: 25s
expect: {master-changes-max: 0}
