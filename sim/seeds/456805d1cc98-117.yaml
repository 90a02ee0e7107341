# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: seed 456805d1cc98-117
about: |-
  Drawn by the nemesis. With --revocations --damage --small --circuit-relay --segments.
defaults: bare
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, lazy-flush: 20ms, write-back-bytes-per-ms: 30, commit-delay-max: 4ms, thrifty-delay: 25ms, value-cache: 1500B, inflight-appends-max: 2, append-entries-max: 64, scrub-interval: 3500ms, scrub-rate: 268435456}
circuit-relay: true
network: {delay: 111us, jitter: 200us, tail: 1/172, tail-max: 975ms, drop: 1/348, cut-noticed: 3472ms}
disk: 50us..200us
segments: {bytes: 65536, checkpoint-bytes: 1024, young: 0, tick: 500ms, padded: 1/1}
turn: 5us
clocks: {node1: {offset: 7760972us, drift: 63ppm}, node2: {offset: 3890472us, drift: -396ppm}, node3: {offset: 5275304us, drift: -422ppm}}
slowness: {node2: 2}
clients: {rate: 50/s, keys: 12, sets: 1, deletes: 2, gets: 1, timeout: 200ms..1389ms, retries: 1}
duration: 5s
steps:
  - at: 336506us
    pause: {node: any running, for: 1109646us}
  - at: 1325900us
    crash: {node: master of 0, restart: 200us}
  - at: 1703118us
    crash: {node: master of 0, restart: 40ms}
  - at: 2578098us
    disk: {node: any running, fault: stall, for: 2s}
  - at: 3385081us
    crash: {node: any running, restart: 60ms}
  - at: 4292590us
    cut-one-way: {from: [node3, node2], to: [node1]}
  - on: acknowledged
    partition: 0
    nth: 5
    from: 1596230us
    crash: {node: it, restart: 1752us}
  - on: started
    partition: 0
    nth: 5
    from: 4904517us
    delay: 1220us
    isolate: it
  - on: acknowledged
    from: 1253594us
    delay: 2691us
    crash: {node: it, loses: nothing, restart: 803us, effects: 3}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 57461us
    add-token: t13
  - at: 820180us
    pause: {node: master of 0, for: 539618us}
  - at: 820537us
    revoke-token: t13
  - at: 1065034us
    crash-all: {loses: everything, restart: 1ms}
  - at: 2035026us
    add-token: t17
  - at: 3032938us
    isolate: any running
  - at: 4985980us
    heal:
  - at: 3033110us
    revoke-token: t17
  - at: 3316732us
    crash-all: {loses: everything, restart: 1ms}
  - at: 4122575us
    damage: {node: any, kind: value-bit}
  - at: 3720264us
    damage: {node: any, kind: record-bit}
  - at: 2039121us
    damage: {node: any, kind: record-bit}
  - at: 4426553us
    damage: {node: any, kind: value-zeros}
  - at: 1822505us
    damage: {node: any, kind: missing-segment}
  - at: 4581523us
    damage: {node: any, kind: record-bit}
  - at: 4819076us
    damage: {node: any, kind: record-bit}
  - at: 2425608us
    damage: {node: any, kind: cut-segment}
  - at: 3372782us
    damage: {node: any, kind: cut-segment}
  - at: 1864435us
    damage: {node: any, kind: missing-segment}
  - at: 4881826us
    damage: {node: any, kind: record-bit}
  - at: 4385173us
    damage: {node: any, kind: value-zeros}
  - at: 0s
    cold-keys: 12
