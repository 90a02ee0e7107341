about: |-
  Given a slave that gets entries but no news of the map, and has no vote on it, when a token is revoked,
  then the slave serves the token neither from its own replica nor through the master.
defaults: bare
nodes: 4
steps:
  - at: 500ms
    add-token: {name: web, through: node1}
  - at: 1400ms
    lose-frames: {to: node4, channel: cluster, for: 800ms}
  - at: 1500ms
    revoke-token: {name: web, through: node1}
duration: 3s
