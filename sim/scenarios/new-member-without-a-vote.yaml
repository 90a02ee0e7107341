about: |-
  Given a group of five from the configuration file, in which one machine is lost and another is declared lost,
  when a third is replaced, then the new node becomes ready, although it stays a learner: its vote would make four (from --access 85).
defaults: bare
nodes: 5
tuning: {replace-after: 1s}
steps:
  - at: 1s
    lose: {node: node4, declared: 0s}
  - at: 1s
    lose: {node: node3, declared: 0s, replaced: 25s}
  - at: 12s
    lose: node2
duration: 28s
