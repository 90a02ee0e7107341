# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: shrunk 12001750
about: |-
  Given the scenario of seed 12001750, reduced from 170 events to what breaks plan; then: 136 s after a healed cluster was asked for 1 partitions (accepted), by the map of node1, the plan from 4 to 1 partitions is still running, with 4 of them
defaults: bare
partitions: 4
replicas: 3
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 1s, plan-patience: 5s, small-partition-bytes: 1, lazy-flush: 20ms}
joiners: [node2, node3]
duration: 6s
steps:
  - at: 465944us
    start: node2
  - at: 1348714us
    start: node3
  - id: 5
    at: 470645us
    scale: 4
  - id: 9
    at: 1915180us
    lose: any running
  - id: 100000
    at: 85461us
    set: {key: key-8, value: v0, through: node1, timeout: 293100us}
  - id: 100002
    at: 265889us
    set: {key: key-13, value: v1, through: node1, timeout: 235526us}
  - id: 100003
    at: 411415us
    set: {key: key-16, value: v2, through: node1, timeout: 2716954us}
