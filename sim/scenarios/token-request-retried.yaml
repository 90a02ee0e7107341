about: |-
  Given a node that gets no response to its request for a token, when it retries after the token's revocation, then the token stays revoked.
defaults: bare
steps:
  - at: 1s
    lose-frames: {to: node2, channel: cluster, for: 3s}
  - after: 1ms
    add-token: {name: web, through: node2}
  - after: 50ms
    revoke-token: {name: web, through: node1}
duration: 5s
