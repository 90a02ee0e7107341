about: |-
  Given keys that no client reads, when records are damaged on all three nodes, the master has a well-formed but
  different value, and one key loses all replicas, then the scrub repairs or replaces the replicas, and a set heals that key.
segments: {bytes: 16384, checkpoint-bytes: 1024, padded: 1/1}
tuning: {scrub-interval: 6s}
duration: 4s
steps:
  - at: 0s
    cold-keys: 24
  - at: 3s
    damage: {node: master of 0, kind: other-value}
  - at: 3s
    damage: {node: node1, kind: every-replica}
  - at: 3s
    damage: {node: node1, kind: value-bit}
  - at: 3s
    damage: {node: node2, kind: missing-segment}
  - at: 3s
    damage: {node: node3, kind: record-bit}
