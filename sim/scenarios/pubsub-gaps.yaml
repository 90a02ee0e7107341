about: |-
  Given publishers and subscribers on three nodes,
  when a node learns of subscriptions late, and later publishes while it is cut off, crashes and returns,
  then every missed message is followed by a gap.
defaults: bare
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms}
duration: 12s
steps:
  - at: 0s
    pubsub: 20/s
  - at: 500ms
    lose-frames: {to: node2, channel: pubsub, for: 4s}
  - at: 8s
    isolate: node2
  - at: 11900ms
    crash: {node: node2, restart: 1s}
