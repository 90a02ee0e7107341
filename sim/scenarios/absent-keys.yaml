about: |-
  Given caches so small that databases get Bloom filters after a few reads,
  when blocks are written, a node misses entries and gets a snapshot, partitions split and merge, and the master restarts,
  then no key that exists is taken for absent.
defaults: bare
tuning: {value-cache: 1500B, lazy-flush: 1ms, log-retain: 1B, log-min: 1B}
store: {workloads: [transactions, blocks], rate: 100/s}
steps:
  - {at: 600ms, isolate: node3}
  - {at: 1400ms, heal: }
  - {at: 2200ms, scale: 2}
  - {at: 2600ms, scale: 1}
  - {at: 2800ms, crash: {node: node1, restart: 50ms}}
duration: 3s
