about: |-
  Given a slave whose disk has no space left at all,
  when clients write,
  then the others continue without it, it is sent nothing until it has space, and then it catches up.
defaults: bare
clients: 100/s
steps:
  - at: 2s
    disk: {node: node3, fault: out-of-space, for: 8s}
  - at: 5s
    set: {key: k, value: v, through: node3, answer: ok}
  - at: 6s
    get: {key: k, through: node3, answer: value:v}
  - at: 10s
    check: {caught-up: 0, within: 5s}
duration: 16s
expect: {acknowledged-min: 500}
