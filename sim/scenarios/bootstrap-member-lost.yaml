about: |-
  Given the bootstrap member, whose address all nodes were given first,
  when it is lost and all others restart,
  then they find each other and continue without it.
defaults: bare
clients: 50/s
steps:
  - {at: 2s, crash: {node: node1, loses: everything}}
  - {at: 5s, crash: {node: node2, loses: everything, restart: 1s}}
  - {at: 5s, crash: {node: node3, loses: everything, restart: 2s}}
  - at: 8s
    check: {one-master: 0, within: 15s}
  - at: 8s
    set: {key: k, value: v, through: node3, timeout: 20s, answer: ok}
  - {at: 30s, start: node1}
duration: 40s
