about: |-
  Given five nodes that each reach only node4 (Omni-Paxos: the quorum-loss case),
  when the master has lost its majority and node4 is the only node that still reaches one,
  then node4 becomes the master, and writes continue through it.
defaults: bare
nodes: 5
clients: 50/s
steps:
  - at: 2s
    star: node4
  - at: 2s
    check: {master: node4, within: 20s}
  - at: 25s
    set: {key: k, value: v, through: node4, timeout: 5s, answer: ok}
  - at: 32s
    heal:
duration: 40s
