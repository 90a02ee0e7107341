about: |-
  Given two of three nodes whose disks stall,
  when clients write,
  then no write is acknowledged, because no majority has it on disk; writes continue as soon as the disks do.
defaults: bare
steps:
  - at: 1s
    set: {key: k, value: before, through: node1, answer: ok}
  - at: 2s
    disk: {node: node2, fault: stall, for: 6s}
  - at: 2s
    disk: {node: node3, fault: stall, for: 6s}
  - at: 3s
    set: {key: k, value: stalled, through: node1, timeout: 2s, answer: failed}
  - at: 9s
    set: {key: k, value: after, through: node2, timeout: 15s, answer: ok}
duration: 20s
