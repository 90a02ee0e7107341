about: |-
  Given three nodes, when a new one starts at the moment at which an old one begins to drain,
  then it is not ready before the old one's replicas are rebuilt.
defaults: bare
replicas: 3
tuning: {replace-after: 15s}
steps:
  - {at: 0s, deploy: {order: stop-first, stop: graceful, drain: 3s}}
duration: 15s
