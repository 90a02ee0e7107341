about: |-
  Given a slave whose disk is full,
  when clients write,
  then only writes that are on two disks are acknowledged, and no write is lost.
defaults: bare
clients: 100/s
steps:
  - at: 2s
    disk: {node: node3, fault: full, for: 6s}
  - at: 4s
    set: {key: k, value: v, through: node3, answer: ok}
  - at: 10s
    check: {caught-up: 0, within: 5s}
duration: 15s
expect: {acknowledged-min: 300}
