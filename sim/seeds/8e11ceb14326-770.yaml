# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: zones 8e11ceb14326-770
about: |-
  Replicas are spread over zones, which fail and return. With --scaling --store --collections --small.
defaults: bare
replicas: 3
tuning: {heartbeat: 250ms, election-timeout-min: 750ms, election-timeout-max: 1500ms, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 3s, plan-patience: 5s, history: 500B}
network: {delay: 10ms, cut-noticed: 100ms}
disk: 50us..5ms
turn: 200us
zones: {node1: a, node2: c, node3: b}
store: {workloads: [transactions, expiry, scans, watches, counters, locks, slots, clears, collections, retried-programs], rate: 15/s, timeout: 200ms..3s}
duration: 5s
steps:
  - at: 3020205us
    crash: {node: master of 0, restart: 3938424us}
  - at: 4783507us
    crash: {node: node2, restart: 4793683us}
  - at: 272436us
    crash: {node: node3, restart: 1575621us}
  - at: 295191us
    scale: 2
  - at: 1811246us
    scale: 1
  - at: 2975250us
    cancel-plan:
  - at: 3018189us
    scale: 2
  - at: 4489545us
    scale: 1
