about: |-
  Given five nodes in a line, each of which reaches only its neighbours,
  when the master at one end has lost its majority,
  then one of the three in the middle becomes master, and there are few elections.
defaults: bare
nodes: 5
clients: 50/s
steps:
  - at: 2s
    chain:
  - at: 2s
    check: {no-master-among: [node1, node5], within: 5s}
  - at: 20s
    check: {one-master: 0, within: 10s}
  - at: 35s
    heal:
duration: 45s
expect: {master-changes-max: 20}
