about: |-
  Given a cluster of two nodes, the second of which holds replicas and does not vote,
  when the link between them is cut,
  then the first one continues, the second one rejects writes and default reads, and after the cut both have the same data.
nodes: 2
steps:
  - at: 1s
    set: {key: k, value: before, through: node2, answer: ok}
  - at: 2s
    cut: [node1, node2]
  - at: 6s
    set: {key: k, value: first, through: node1, timeout: 1s, answer: ok}
  - at: 6s
    set: {key: k, value: second, through: node2, timeout: 1s, answer: failed}
  - at: 6s
    get: {key: k, through: node2, timeout: 1s, answer: unavailable}
  - at: 8s
    heal:
  - at: 8s
    get: {key: k, through: node2, timeout: 20s, answer: "value:first"}
duration: 20s
