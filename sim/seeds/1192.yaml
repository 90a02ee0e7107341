# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: collections 1192
about: |-
  Clients use collections and blocking commands.
defaults: bare
partitions: 2
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, plan-patience: 10s, lazy-flush: 20ms, commit-delay-max: 4ms, thrifty-delay: 25ms, value-cache: 1500B, inflight-appends-max: 2, append-entries-max: 64, scrub-interval: 3500ms, scrub-rate: 268435456}
disk: 50us..20ms
segments: {checkpoint-bytes: 1024, young: 2, tick: 500ms, padded: 1/1}
store: {workloads: [collections], rate: 15/s, timeout: 200ms..1s}
duration: 3s
steps:
  - at: 356779us
    cut-one-way: {from: [node3, node1], to: [node2]}
  - at: 1219278us
    crash-all: {restart: 462ms}
  - at: 2055665us
    start-all:
  - on: installed
    partition: 0
    nth: 2
    from: 2924409us
    delay: 641us
    crash: {node: it, loses: everything, restart: 2840us}
  - on: won
    partition: 1
    nth: 5
    from: 1911816us
    crash: {node: it, restart: 1496us, effects: 3}
  - on: won
    partition: 0
    from: 1841338us
    crash: {node: it, loses: everything, restart: 700ms}
  - on: installed
    partition: 1
    from: 1792417us
    delay: 376us
    crash: {node: it, loses: everything, restart: 2028us}
  - on: won
    from: 2161475us
    crash: {node: it, loses: everything, restart: 1101us, effects: 2}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 99670us
    forget-flows: {from: any running, to: any running}
  - at: 1451111us
    forget-flows: {from: any running, to: any running}
  - at: 233915us
    scale: 1
  - at: 573327us
    scale: 2
  - at: 1510785us
    scale: 1
  - at: 2405161us
    cancel-plan:
  - at: 1823796us
    scale: 2
  - at: 2451367us
    scale: 1
  - on: map-split-committed
    from: 2340427us
    crash: {node: it, loses: nothing, restart: 500ms, effects: 5}
  - on: map-commit-merge-appended
    nth: 3
    from: 1892304us
    delay: 1855us
    crash: {node: coordinator, restart: 900us, effects: 4}
  - on: map-commit-merge-appended
    nth: 2
    from: 2371542us
    crash: {node: it, restart: 700ms}
  - at: 2443325us
    damage: {node: any, kind: missing-segment}
  - at: 1897715us
    damage: {node: any, kind: value-bit}
  - at: 2602375us
    damage: {node: any, kind: record-bit}
  - at: 1662460us
    damage: {node: any, kind: value-bit}
  - at: 2906228us
    damage: {node: any, kind: cut-segment}
  - at: 1993979us
    damage: {node: any, kind: cut-segment}
  - at: 2098829us
    edit: {node: any running, replicas: 2}
