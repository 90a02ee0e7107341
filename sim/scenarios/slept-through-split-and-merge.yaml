about: |-
  Given logs that are truncated at once, and replicas that are replaced when a node is away for a second,
  when a node is away while its partitions move to others, split, merge and split again,
  then its old data are obsolete when it comes back: it deletes them, and receives its new partitions as snapshots.
defaults: bare
nodes: 4
partitions: 2
replicas: 3
tuning: {log-retain: 1B, log-min: 1B, replace-after: 1s}
clients: {rate: 100/s, keys: 100, retries: 2}
steps:
  - {at: 1s, crash: {node: node3, loses: tail}}
  - {at: 12s, scale: 8}
  - {at: 13s, check: {partitions: 8, within: 10s}}
  - {at: 23s, scale: 1}
  - {at: 24s, check: {partitions: 1, within: 10s}}
  - {at: 34s, scale: 4}
  - {at: 35s, check: {partitions: 4, within: 10s}}
  - {at: 45s, start: node3}
  - {at: 46s, check: {caught-up: 3, within: 20s}}
duration: 68s
