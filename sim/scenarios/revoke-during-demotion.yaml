about: |-
  Given groups that shrink from three voters to one, when operators revoke the leaving member before it has lost its vote,
  and the master restarts, then the revocation is rejected at first: the revoked node would be one of two voters.
defaults: bare
replicas: 2
disk: 20ms..40ms
steps:
  - {at: 1s, leave: node3}
  - {on: map-place-appended, from: 1s, revoke: node3}
  - {on: map-revoke-node-committed, crash: {node: node1, loses: nothing, restart: 100ms}}
duration: 16s
