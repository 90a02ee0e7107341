# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: shrunk 12006388
about: |-
  Given the scenario of seed 12006388, reduced from 405 events to what breaks liveness; then: after healing, a write through node2 was not acknowledged within 25 s
defaults: bare
nodes: 4
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 300ms, plan-patience: 5s, small-partition-bytes: 1, log-retain: 1B, log-min: 1B, lazy-flush: 20ms}
network: {delay: 415us, jitter: 20us, cut-noticed: 100ms}
joiners: [node4]
duration: 6s
steps:
  - at: 1451547us
    start: node4
  - at: 3147270us
    lose: {node: master of 0, declared: 2182023us}
  - id: 4
    at: 2763769us
    disk: {node: any running, fault: read-error, for: 3s}
  - id: 100154
    at: 3000016us
    set: {key: key-2, value: v123, through: node2, timeout: 2440530us}
  - id: 100158
    at: 3093148us
    get: {key: key-2, through: node4, timeout: 1253518us}
  - id: 100159
    at: 3102118us
    get: {key: key-0, through: node3, timeout: 2901410us}
  - id: 100160
    at: 3131817us
    set: {key: key-2, value: v128, through: node2, timeout: 2680581us}
  - id: 100161
    at: 3131817us
    get: {key: key-2, through: node2, timeout: 2680581us, consistency: local}
