about: |-
  Given five nodes, where one master after the other is cut off with writes that no other node has (Raft paper, figure 7),
  when they come back one by one,
  then their logs converge to what a majority agreed on; writes that only one node had are gone or unknown, and were never acknowledged.
defaults: bare
nodes: 5
tuning: {append-entries-max: 2}
clients: {rate: 20/s, keys: 3}
steps:
  - at: 1s
    isolate: master of 0
  - at: 1100ms
    set: {key: lone, value: from node1, through: node1, timeout: 500ms, answer: unknown}
  - at: 1200ms
    set: {key: lone, value: again from node1, through: node1, timeout: 500ms, answer: unknown}
  - at: 8s
    crash: {node: master of 0, loses: tail, restart: 6s}
  - at: 11s
    heal:
  - at: 12s
    isolate: master of 0
  - at: 12100ms
    crash: {node: slave of 0, loses: everything, restart: 3s}
  - at: 18s
    heal:
  - at: 20s
    check: {one-master: 0, within: 10s}
  - at: 25s
    check: {caught-up: 0, within: 10s}
duration: 40s
expect: {acknowledged-min: 100}
