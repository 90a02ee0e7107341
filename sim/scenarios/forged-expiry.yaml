about: |-
  Given keys that no client reads, when the master's record of one is well-formed, but expires at a different time,
  then the scrub finds the difference, and the master's replica is replaced.
defaults: bare
segments: {bytes: 16384, checkpoint-bytes: 1024, tick: 500ms, padded: 1/1}
tuning: {scrub-interval: 6s}
duration: 6s
steps:
  - {at: 0s, cold-keys: 4}
  - {at: 5s, damage: {node: master of 0, kind: other-expiry, key: cold-0}}
