about: |-
  Given 64 partitions that share one slow disk on a slave,
  when all nodes restart at once and all partitions elect a master,
  then the elections end, the slow disk delays no other node, and every replica catches up.
defaults: bare
partitions: 64
clients: {rate: 100/s, keys: 100, timeout: 2s..5s}
steps:
  - {at: 1s, disk: {node: node3, fault: slow, factor: 50, for: 15s}}
  - {at: 3s, crash-all: {loses: everything, restart: 200ms}}
  - at: 5s
    check: {one-master: 63, within: 10s}
  - {at: 8s, crash: {node: node1, loses: everything, restart: 1s}}
  - at: 20s
    check: {caught-up: 63, within: 10s}
duration: 30s
expect: {acknowledged-min: 300}
