# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: damage 2410
about: |-
  Records are damaged on every node.
defaults: bare
replicas: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, plan-patience: 10s, log-retain: 1B, log-min: 300B, lazy-flush: 0s, commit-delay-max: 0s, thrifty-delay: 10ms, value-cache: 0B, inflight-appends-max: 1, append-entries-max: 2, scrub-interval: 3500ms, scrub-rate: 268435456}
disk: 50us..500us
segments: {bytes: 8192, checkpoint-bytes: 1024, young: 2, tick: 500ms, padded: 1/1}
turn: 5us
clients: {rate: 5/s, keys: 6, sets: 2, deletes: 2, gets: 1, timeout: 200ms..2334ms}
duration: 4s
steps:
  - at: 183268us
    ring:
  - at: 996629us
    disk: {node: any running, fault: fsync-error}
  - at: 1882046us
    crash: {node: any running, loses: nothing, restart: 400us, effects: 5}
  - at: 2174243us
    bridge: any
  - at: 2469625us
    start: any stopped
  - at: 2975474us
    start: any stopped
  - at: 3245640us
    crash: {node: any running, loses: everything}
  - at: 3870587us
    start-all:
  - on: won
    partition: 0
    nth: 20
    from: 2233109us
    delay: 1134us
    crash: {node: it, loses: everything, restart: 357us}
  - on: appended
    partition: 0
    nth: 20
    from: 276082us
    delay: 2426us
    crash: {node: it, loses: everything, restart: 1148us}
  - on: won
    partition: 0
    nth: 20
    from: 2802769us
    isolate: {node: it, direction: out}
  - on: won
    from: 1346616us
    crash: {node: it, restart: 700us}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 2113008us
    forget-flows: {from: any running, to: any running}
  - at: 3396862us
    forget-flows: {from: any running, to: any running}
  - at: 3454119us
    forget-flows: {from: any running, to: any running}
  - at: 217570us
    scale: 2
  - at: 2199484us
    cancel-plan:
  - at: 513786us
    scale: 2
  - at: 1822936us
    scale: 2
  - at: 2397959us
    scale: 1
  - at: 3161967us
    cancel-plan:
  - at: 3715317us
    scale: 2
  - on: split-appended
    from: 776027us
    crash: {node: coordinator, restart: 2908us}
  - on: split-appended
    nth: 5
    from: 3444295us
    crash: {node: it, loses: everything, restart: 2383us}
  - at: 0s
    cold-keys: 12
  - at: 3811139us
    damage: {node: any, kind: value-zeros}
  - at: 1827993us
    damage: {node: any, kind: cut-segment}
  - at: 2112303us
    damage: {node: any, kind: value-bit}
  - at: 3841521us
    damage: {node: any, kind: value-bit}
  - at: 2265904us
    damage: {node: any, kind: missing-segment}
  - at: 1592304us
    damage: {node: any, kind: value-zeros}
  - at: 2922869us
    damage: {node: any, kind: every-replica}
  - at: 3964887us
    damage: {node: any, kind: every-replica}
  - at: 1765231us
    damage: {node: any, kind: every-replica}
