about: |-
  Given three nodes with default settings under load,
  when each is replaced by a new one with an empty disk, and the next new node starts while the last old one still drains,
  then no new node is ready before another old one may stop, and in the end the map lists only the new nodes.
replicas: 3
partitions: 2
clients: {rate: 10/s, retries: 2}
steps:
  - {at: 1s, deploy: {order: start-first, stop: graceful, drain: 5s}}
duration: 20s
expect: {acknowledged-min: 50}
