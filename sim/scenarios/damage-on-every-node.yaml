about: |-
  Given keys that no client reads, when records are damaged on all three nodes, and one key loses all replicas,
  then the scrub repairs the replicas, and a set heals that key.
defaults: bare
segments: {bytes: 16384, checkpoint-bytes: 1024, tick: 500ms, padded: 1/1}
tuning: {scrub-interval: 6s}
duration: 6s
steps:
  - {at: 0s, cold-keys: 24}
  - {at: 5s, damage: {node: node1, kind: every-replica}}
  - {at: 5s, damage: {node: node1, kind: value-bit}}
  - {at: 5s, damage: {node: node2, kind: missing-segment}}
  - {at: 5s, damage: {node: node3, kind: record-bit}}
