about: |-
  Given clients whose writes take effect, but whose node does not receive the results,
  when the partition splits before the node retries,
  then the right half knows which writes were applied before the split, and applies none twice.
defaults: bare
clients: {rate: 300/s, keys: 12, sets: 3, deletes: 1, gets: 2, timeout: 3s..5s}
steps:
  - {at: 700ms, isolate: {node: node2, direction: in}}
  - {at: 800ms, scale: 4}
  - {at: 1500ms, heal: }
  - {at: 6700ms, isolate: {node: node3, direction: in}}
  - {at: 6800ms, scale: 16}
  - {at: 7500ms, heal: }
  - {at: 8s, check: {partitions: 16, within: 10s}}
duration: 20s
