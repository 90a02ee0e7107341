about: |-
  Given publishers and subscribers on three nodes and on two members without replicas,
  when frames are lost, duplicated and reordered, and a node pauses, while all connections stay open,
  then every guaranteed message arrives, once and in order.
defaults: bare
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms}
duration: 4s
steps:
  - at: 0s
    pubsub: 60/s
  - at: 0s
    without-replicas: {count: 2, life: 1h}
  - at: 2s
    lose-frames: {to: node1, channel: pubsub, for: 500ms}
  - at: 2s
    replay: {from: node2, to: node3, channel: pubsub, for: 1s, delay: 300ms}
  - at: 2500ms
    link: {from: node3, to: all, duplicate: 1/3, reorder: 1/3, for: 1s}
  - at: 3s
    pause: {node: node2, for: 300ms}
