about: |-
  Given a master that is stolen, when it is revoked while it is cut off, and then ignores the rejections,
  then it is sent nothing else, its clients get no stale read and no acknowledged write, and an invited machine takes its name.
defaults: bare
nodes: 4
replicas: 3
clients: 20/s
steps:
  - at: 1s
    isolate: node1
  - at: 1s
    revoke: {node: node1, stubborn: true, replaced: 12s}
  - at: 7s
    heal:
  - at: 8s
    set: {key: k, value: new, through: node2, answer: ok}
  - at: 9s
    get: {key: k, through: node1, timeout: 1s, answer: failed}
  - at: 9s
    set: {key: k, value: stolen, through: node1, timeout: 1s, answer: failed}
  - at: 11s
    get: {key: k, through: node3, answer: value:new}
duration: 20s
