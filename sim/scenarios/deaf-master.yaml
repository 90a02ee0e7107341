about: |-
  Given a master that can send but receives nothing any more,
  when its slaves still receive its heartbeats,
  then it steps down by itself within an election timeout, and another node takes over.
defaults: bare
nodes: 5
clients: 50/s
steps:
  - at: 2s
    isolate: {node: node1, direction: in}
  - at: 2s
    check: {no-master-among: [node1], within: 4s}
  - at: 6s
    check: {one-master: 0, within: 10s}
  - at: 8s
    set: {key: k, value: through the others, through: node2, timeout: 15s, answer: ok}
  - at: 20s
    heal:
duration: 25s
