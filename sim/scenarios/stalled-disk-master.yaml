about: |-
  Given a master whose disk stalls, so that no flush completes,
  when clients write,
  then the disks of its two slaves form the majority, or another master takes over; no write is acknowledged too early.
defaults: bare
clients: {rate: 50/s, timeout: 2s..5s}
steps:
  - at: 2s
    disk: {node: node1, fault: stall, for: 8s}
  - at: 4s
    set: {key: k, value: v, through: node2, timeout: 10s, answer: ok}
  - at: 9s
    crash: {node: node1, loses: everything, restart: 1s}
  - at: 12s
    get: {key: k, through: node3, timeout: 10s, answer: value:v}
duration: 20s
