about: |-
  Given groups that grow from one voter to three, when operators revoke a learner just before its promotion,
  and the master restarts, then the revocation is rejected at first: the revoked node would be one of two voters.
defaults: bare
joiners: [node2, node3]
replicas: 3
disk: 20ms..40ms
steps:
  - {at: 3s, start: node2}
  - {at: 3s, start: node3}
  # The stall keeps a revocation uncommitted until the promotion has begun.
  - {on: installing, partition: system, node: node2, disk: {node: node1, fault: stall, for: 300ms}}
  - {after: 0s, revoke: node2}
  - {on: map-revoke-node-committed, crash: {node: node1, loses: nothing, restart: 100ms}}
  - at: 10s
    set: {key: k, value: after, through: node1, answer: ok}
duration: 16s
