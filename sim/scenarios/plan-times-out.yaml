about: |-
  Given a slave that is lost and not replaced,
  when partitions should merge, for which all replicas are needed,
  then the plan waits for it, is aborted after its time limit, and leaves the number of partitions unchanged.
defaults: bare
partitions: 4
tuning: {plan-patience: 5s}
clients: {rate: 50/s, keys: 50, retries: 2}
steps:
  - {at: 1s, crash: node3}
  - {at: 5s, scale: 1}
  - {on: map-finish-committed, check: {partitions: 4, within: 1s}}
  - {at: 6s, check: {partitions: 4, within: 20s}}
duration: 28s
expect: {lost: [node3]}
