about: |-
  Given a slave that is not replaced, and logs that are truncated at once,
  when it is away during a split and comes back,
  then snapshots bring it both halves, and only then can they merge again.
defaults: bare
tuning: {log-retain: 1B, log-min: 1B}
clients: {rate: 200/s, keys: 200, retries: 2}
steps:
  - {at: 1s, crash: {node: node3, loses: everything}}
  - {at: 5s, scale: 4}
  - {at: 6s, check: {partitions: 4, within: 10s}}
  - {at: 16s, scale: 1}
  - {at: 20s, start: node3}
  - {at: 21s, check: {partitions: 1, within: 20s}}
duration: 42s
