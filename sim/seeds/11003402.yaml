# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: shrunk 11003402
about: |-
  Given the scenario of seed 11003402, reduced from 600 events to what breaks liveness; then: after healing, a write through node3 was not acknowledged within 25 s
defaults: bare
nodes: 4
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 1s, plan-patience: 5s, lazy-flush: 200ms}
joiners: [node4]
duration: 6s
steps:
  - at: 1505099us
    start: node4
  - id: 3
    at: 1875751us
    isolate: any running
  - id: 5
    at: 3866328us
    leave: any running
  - id: 7
    at: 4407349us
    lose: coordinator
