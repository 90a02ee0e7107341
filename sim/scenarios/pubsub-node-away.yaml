about: |-
  Given publishers and subscribers on three nodes,
  when one node is frozen for three seconds, and another one crashes and returns,
  then SUBSCRIBE returns within 2 s, the subscribers of the crashed process are no longer counted,
  and both nodes catch up with all subscriptions.
defaults: bare
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms}
duration: 6s
steps:
  - at: 0s
    pubsub: 50/s
  - at: 2s
    pause: {node: node2, for: 3s}
  - at: 3s
    crash: {node: node3, restart: 1s}
