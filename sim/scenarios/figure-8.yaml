about: |-
  Given master node1 with an entry of its term on itself and node2 only; both die, node5 wins the next term, logs an entry
  of its own and dies alone; node1 returns in a third term and replicates its old entry to a majority (Raft paper, figure 8),
  when node1 and node2 die before an entry of the third term has reached a majority, and node5 wins with its own entry,
  then the old entry is gone permanently, and no client was ever told that it was committed.
defaults: bare
nodes: 5
# One entry per append, so that the old entry arrives some time before the new term's; and entries are sent to all slaves at once.
tuning: {append-entries-max: 1, inflight-appends-max: 1, thrifty-delay: 0s}
network: {cut-noticed: 50ms, jitter: 0s}
steps:
  # node3 and node4 miss an entry, so that of the last three only node5 can win.
  - at: 1s
    cut-one-way: {from: node1, to: [node3, node4]}
  - at: 1001ms
    set: {key: w, value: first, through: node1, answer: ok}
  - at: 1010ms
    cut: [[node1, node2], [node3, node4, node5]]
  - at: 1011ms
    set: {key: x, value: old, through: node1, timeout: 1s}
  - at: 1030ms
    crash: {node: node2, loses: nothing}
  - at: 1030ms
    crash: {node: node1, loses: nothing}
  # node5 has both votes that it needs; from now on none of its messages arrives.
  - {on: voted, partition: 0, from: 1s, nth: 2, cut-one-way: {from: node5, to: [node3, node4]}}
  - {on: won, partition: 0, node: node5, from: 1s, check: {master: node5}}
  - {on: appended, partition: 0, node: node5, from: 1031ms, delay: 5ms, crash: {node: node5, loses: nothing}}
  - after: 20ms
    heal:
  - after: 1ms
    link: {from: node1, delay: 20ms}
  - after: 1ms
    start: node1
  - after: 0s
    start: node2
  # The old entry has reached node3 and node4, and node1 learns of that; the new one is still in flight, and is lost.
  - {on: won, partition: 0, node: node1, from: 1s, check: {master: node1}}
  - {on: acknowledged, partition: 0, node: node3, from: 1100ms, nth: 2, delay: 1ms, cut-one-way: {from: node1, to: [node3, node4]}}
  - after: 4ms
    crash: {node: node1, loses: nothing}
  - after: 0s
    crash: {node: node2, loses: nothing}
  - after: 10ms
    heal:
  - after: 0s
    start: node5
  - after: 0s
    check: {master: node5, within: 10s}
  - at: 20s
    start-all:
  - at: 22s
    get: {key: x, through: node3, timeout: 10s, answer: missing}
  - at: 22s
    get: {key: w, through: node3, timeout: 10s, answer: value:first}
duration: 30s
