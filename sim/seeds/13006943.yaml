# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: shrunk 13006943
about: |-
  Given the scenario of seed 13006943, reduced from 268 events to what breaks commands; then: 60.3 s after healing, "leave node2" through node3 was answered "done": by the map of node1, node2 is still a member, and is not leaving
defaults: bare
nodes: 6
partitions: 4
replicas: 5
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 300ms, plan-patience: 2s, small-partition-bytes: 1, log-retain: 1B, log-min: 300B, lazy-flush: 2s}
joiners: [node6]
duration: 6s
steps:
  - at: 3214896us
    start: node6
  - id: 5
    at: 4934795us
    leave: any running
  - id: 6
    at: 4979445us
    pause: {node: any running, for: 4s}
