about: |-
  Given a master that receives all messages, but whose own messages are lost,
  when clients send requests through it and through the others,
  then it steps down and acknowledges nothing, and the others elect a new master and continue.
defaults: bare
nodes: 5
clients: 50/s
steps:
  - at: 2s
    isolate: {node: node1, direction: out}
  - at: 2s
    check: {no-master-among: [node1], within: 4s}
  - at: 6s
    set: {key: k, value: mute, through: node1, timeout: 1s, answer: failed}
  - at: 6s
    check: {one-master: 0, within: 5s}
  - at: 7s
    set: {key: k, value: others, through: node2, timeout: 10s, answer: ok}
  - at: 20s
    heal:
duration: 25s
