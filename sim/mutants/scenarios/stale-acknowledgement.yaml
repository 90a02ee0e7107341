about: |-
  Given a slave that acknowledged ten entries of a cut-off master, which the next master overwrote,
  when the first node is master again with a log of the same length, and the old acknowledgements are delivered a second time,
  then they are ignored: entries that only two of five nodes have are not committed.
defaults: bare
nodes: 5
network: {cut-noticed: 30s}
steps:
  - {at: 1s, cut: [[node1, node5], [node2, node3, node4]]}
  - {at: 1s, replay: {from: node5, to: node1, for: 300ms, delay: 12s}}
  - {at: 1005ms, set: {key: a0, value: lost, through: node1, timeout: 500ms}}
  - {at: 1015ms, set: {key: a1, value: lost, through: node1, timeout: 500ms}}
  - {at: 1025ms, set: {key: a2, value: lost, through: node1, timeout: 500ms}}
  - {at: 1035ms, set: {key: a3, value: lost, through: node1, timeout: 500ms}}
  - {at: 1045ms, set: {key: a4, value: lost, through: node1, timeout: 500ms}}
  - {at: 1055ms, set: {key: a5, value: lost, through: node1, timeout: 500ms}}
  - {at: 1065ms, set: {key: a6, value: lost, through: node1, timeout: 500ms}}
  - {at: 1075ms, set: {key: a7, value: lost, through: node1, timeout: 500ms}}
  - {at: 1085ms, set: {key: a8, value: lost, through: node1, timeout: 500ms}}
  - {at: 1095ms, set: {key: a9, value: lost, through: node1, timeout: 500ms}}
  - {at: 5s, heal: }
  - at: 12s
    check: {master: node1}
  - {at: 12700ms, cut-one-way: {from: node1, to: [node5]}}
  - {at: 12700ms, cut: [[node1, node2], [node3, node4]]}
  - {at: 12710ms, set: {key: b0, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12720ms, set: {key: b1, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12730ms, set: {key: b2, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12740ms, set: {key: b3, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12750ms, set: {key: b4, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12760ms, set: {key: b5, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12770ms, set: {key: b6, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12780ms, set: {key: b7, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12790ms, set: {key: b8, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12800ms, set: {key: b9, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12810ms, set: {key: b10, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12820ms, set: {key: b11, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12830ms, set: {key: b12, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 12840ms, set: {key: b13, value: uncommitted, through: node1, timeout: 5s}}
  - {at: 15s, heal: }
duration: 25s
