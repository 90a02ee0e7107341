about: |-
  Given node4, which missed many writes (Omni-Paxos: the constrained-election case),
  when it comes back as the only node that reaches a majority,
  then it does not become master with its old log: it first receives what it missed, and nothing is lost.
defaults: bare
nodes: 5
clients: 100/s
steps:
  - {at: 1s, isolate: node4}
  - {at: 6s, heal: }
  - {at: 6s, star: node4}
  - {at: 30s, heal: }
  - at: 30s
    check: {one-master: 0, within: 15s}
duration: 50s
