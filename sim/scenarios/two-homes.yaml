about: |-
  Given two nodes behind different NAT routers, and a public one,
  when the public one restarts,
  then all three replicas are current before and afterwards, and every node says that none may fail.
defaults: bare
replicas: 3
partitions: 2
clients: 10/s
steps:
  - {at: 0s, homes: [[node1], [node2]]}
  - {at: 8s, check: {caught-up: 0, within: 2s}}
  - {at: 10s, crash: {node: node3, restart: 1s}}
  - {at: 20s, check: {caught-up: 0, within: 2s}}
duration: 22s
