# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: blocks aecb667dfc86-414
about: |-
  Clients write blocks, while partitions split and merge. With --damage --circuit-relay.
defaults: bare
replicas: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, plan-patience: 10s, log-retain: 1B, log-min: 300B, lazy-flush: 200ms, write-back-bytes-per-ms: 30, commit-delay-max: 50ms, thrifty-delay: 25ms, value-cache: 0B, inflight-appends-max: 1, append-entries-max: 64, history: 500B, scrub-interval: 3500ms, scrub-rate: 268435456}
circuit-relay: true
network: {delay: 469us, jitter: 5ms, tail: 1/108, tail-max: 1886ms, corrupt: 1/4611, cut-noticed: 466ms}
disk: 50us..2ms
segments: {bytes: 4096, checkpoint-bytes: 1024, young: 3, tick: 500ms, padded: 1/1}
turn: 500us
store: {workloads: [blocks, transactions, expiry, watches, scans], rate: 12/s, timeout: 200ms..300ms}
duration: 1500ms
steps:
  - at: 277248us
    garble: {from: any running, to: any running, channel: kv}
  - at: 1013364us
    heal:
  - at: 1065334us
    pause: {node: any running, for: 948532us}
  - on: acknowledged
    partition: 0
    nth: 5
    from: 1043694us
    delay: 2698us
    crash: {node: it, loses: everything, restart: 700us, effects: 1}
  - on: acknowledged
    partition: 0
    from: 1064442us
    crash: {node: it, restart: 2808us}
  - on: acknowledged
    nth: 2
    from: 1220555us
    crash: {node: it, loses: nothing, restart: 132us, effects: 6}
  - on: acknowledged
    nth: 5
    from: 918879us
    delay: 1014us
    crash: {node: it, restart: 1198us, effects: 4}
  - at: 18979us
    scale: 2
  - at: 330157us
    scale: 2
  - at: 1500ms
    cancel-plan:
  - at: 621800us
    scale: 2
  - at: 1500ms
    cancel-plan:
  - at: 1026567us
    scale: 1
  - at: 1461163us
    cancel-plan:
  - at: 1111249us
    scale: 2
  - at: 1377374us
    cancel-plan:
  - at: 483054us
    leave: any running
  - on: map-seal-appended
    nth: 2
    from: 1387771us
    delay: 1281us
    crash: {node: it, restart: 1108us, effects: 4}
  - at: 309557us
    pause: {node: any running, for: 331786us}
  - at: 939802us
    damage: {node: any, kind: value-zeros}
  - at: 950052us
    damage: {node: any, kind: value-bit}
  - at: 1029393us
    damage: {node: any, kind: value-bit}
  - at: 951804us
    damage: {node: any, kind: cut-segment}
  - at: 1451846us
    damage: {node: any, kind: missing-segment}
  - at: 807146us
    damage: {node: any, kind: value-zeros}
