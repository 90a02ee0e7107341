about: |-
  Given a link between the master and its slaves that fails and recovers repeatedly,
  when that continues for many election timeouts,
  then no acknowledged write is lost, and as soon as it stops there is one master.
defaults: bare
tuning: {election-timeout-min: 500ms, election-timeout-max: 1s}
network: {cut-noticed: 100ms}
clients: 50/s
steps:
  - at: 1s
    flap: {groups: [node1, [node2, node3]], every: 300ms, for: 8s}
  - at: 10s
    flap: {groups: [node1, [node2, node3]], every: 1200ms, for: 12s}
  - at: 24s
    check: {one-master: 0, within: 10s}
duration: 35s
