# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: shrunk 11003261
about: |-
  Given the scenario of seed 11003261, reduced from 1557 events to what breaks liveness; then: after healing, a write through node3 was not acknowledged within 25 s
defaults: bare
nodes: 5
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 3s, plan-patience: 2s, small-partition-bytes: 1, lazy-flush: 200ms}
network: {delay: 337us, jitter: 200us, cut-noticed: 100ms}
duration: 6s
steps:
  - at: 3541195us
    lose: {node: any running, replaced: 2840828us, declared: 3547547us}
  - at: 746152us
    isolate: {node: any running, direction: in}
  - at: 4746152us
    heal:
  - id: 8
    at: 3148570us
    lose: any running
  - id: 11
    at: 4577478us
    leave: any running
