about: |-
  Given a token that was added and revoked, when a late duplicate of the request that added it reaches the coordinator, then it stays revoked.
defaults: bare
steps:
  - at: 1s
    replay: {from: node2, to: node1, channel: cluster, for: 100ms, delay: 2s}
  - after: 1ms
    add-token: {name: web, through: node2}
  - at: 2s
    revoke-token: {name: web, through: node3}
duration: 4s
