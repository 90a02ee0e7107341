about: |-
  Given three nodes with default settings under load, which grow to seven,
  when the four oldest are stopped gracefully, each when the previous one has exited, and their disks are discarded,
  then every group keeps its quorum, and no write is lost.
defaults: bare
replicas: 3
partitions: 4
clients: {rate: 10/s, retries: 2}
tuning: {replace-after: 40s}
steps:
  - {at: 0s, deploy: {order: scale-in}}
duration: 15s
expect: {acknowledged-min: 50}
