about: |-
  Given partitions that were created by a split while one of their members was down,
  when the others continue without it, and another member is lost without which one of these partitions has no quorum,
  then the first member comes back and votes in a partition that it never had.
defaults: bare
nodes: 4
replicas: 3
partitions: 1
tuning: {replace-after: 1s}
clients: {rate: 30/s}
steps:
  - {at: 1s, crash: {node: node3, loses: nothing, restart: 14s}}
  - {at: 1s, scale: 4}
  - {at: 4s, lose: {node: node4, replaced: 1s, declared: 1s}}
duration: 20s
