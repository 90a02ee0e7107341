# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: shrunk 14003861
about: |-
  Given the scenario of seed 14003861, reduced from 234 events to what breaks liveness; then: after healing, a write through node2 was not acknowledged within 25 s
defaults: bare
nodes: 5
replicas: 2
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 300ms, plan-patience: 2s, log-retain: 1B, log-min: 300B, lazy-flush: 200ms}
joiners: [node5]
duration: 6s
steps:
  - at: 789729us
    start: node5
  - id: 5
    at: 1655849us
    lose: {node: any running, replaced: 278117us, declared: 2625115us}
  - id: 8
    at: 2078995us
    leave: any running
  - id: 9
    at: 2634026us
    lose: {node: any running, replaced: 1172292us, declared: 1151078us}
  - id: 11
    at: 3338492us
    scale: 2
  - id: 12
    at: 3363042us
    pause: {node: any running, for: 4s}
  - id: 13
    at: 4090168us
    crash: {node: coordinator, restart: 4s}
