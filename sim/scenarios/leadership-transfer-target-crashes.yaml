about: |-
  Given a master that transfers its leadership because it is being stopped,
  when the node that takes over dies as soon as it has won,
  then the remaining nodes elect another master, and nothing is lost.
defaults: bare
nodes: 5
clients: {rate: 100/s, retries: 1}
steps:
  - at: 2s
    stop: node1
  - on: won
    partition: 0
    from: 2s
    crash: {node: it, loses: everything, restart: 3s}
  - at: 4s
    check: {one-master: 0, within: 10s}
  - at: 10s
    start: node1
  - at: 16s
    isolate: {node: node2, direction: out}
  - at: 16s
    stop: node1
  - at: 20s
    check: {one-master: 0, within: 10s}
duration: 30s
