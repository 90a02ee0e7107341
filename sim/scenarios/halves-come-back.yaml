about: |-
  Given nodes that once had a partition and gave it away,
  when the partition splits, its halves return to them because another node leaves, and all nodes are restarted,
  then no node deletes the data that it has received since.
defaults: bare
nodes: 5
partitions: 1
replicas: 2
clients: {rate: 50/s, keys: 100, retries: 2}
steps:
  - {at: 1s, scale: 4}
  - {at: 2s, check: {partitions: 4, within: 10s}}
  - {at: 8s, scale: 16}
  - {at: 9s, check: {partitions: 16, within: 10s}}
  - {at: 15s, leave: node2}
  - {at: 25s, crash-all: {loses: nothing, restart: 300ms}}
duration: 28s
