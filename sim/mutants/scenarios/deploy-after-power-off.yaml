about: |-
  Given three nodes, when a new one starts at the moment at which an old one loses power,
  then it is not ready before the old one's replicas are rebuilt.
replicas: 3
tuning: {replace-after: 15s}
steps:
  - {at: 0s, deploy: {order: stop-first, stop: power-off}}
duration: 15s
