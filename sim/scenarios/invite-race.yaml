about: |-
  Given a closed cluster, when two nodes start with one invite, a third starts without any, and the coordinator crashes as it admits one,
  then the invite admits only one of them, and the others get in only with invites of their own.
defaults: bare
nodes: 6
joiners: [node4, node5, node6]
replicas: 3
clients: 10/s
steps:
  - at: 0s
    invite: [node4, node5]
  - at: 1s
    start: node6
  - on: map-admit-committed
    crash: {node: coordinator, restart: 500ms}
duration: 5s
