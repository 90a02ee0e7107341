about: |-
  Given members without replicas whose responses are lost, while their requests have long timeouts,
  when the partition forgets their sessions before they send their writes again,
  then no write is applied twice.
defaults: bare
nodes: 1
partitions: 1
tuning: {replace-after: 100ms}
store: {workloads: [transactions], rate: 40/s, timeout: 8s..10s}
duration: 8s
steps:
  - {at: 0s, without-replicas: {count: 4, life: 1s}}
  - {at: 4s, scale: 2}
