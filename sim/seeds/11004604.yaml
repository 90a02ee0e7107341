# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: shrunk 11004604
about: |-
  Given the scenario of seed 11004604, reduced from 146 events to what breaks liveness; then: after healing, a write through node3 was not acknowledged within 25 s
defaults: bare
nodes: 5
replicas: 3
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 300ms, plan-patience: 2s, lazy-flush: 2s}
joiners: [node2, node3, node4, node5]
duration: 6s
steps:
  - id: 2
    at: 222103us
    start: node3
  - id: 3
    at: 1011322us
    start: node4
  - id: 4
    at: 1203746us
    start: node5
  - id: 5
    at: 2133073us
    lose: {node: coordinator, replaced: 1419967us}
  - id: 6
    at: 356184us
    crash: {node: any running, loses: nothing, restart: 40ms, effects: 2}
