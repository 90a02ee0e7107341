# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: seed 702672
about: |-
  Drawn by the nemesis. With --revocations --damage --small.
defaults: bare
partitions: 4
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, log-retain: 1B, log-min: 1B, lazy-flush: 0s, commit-delay-max: 0s, thrifty-delay: 10ms, value-cache: 1500B, inflight-appends-max: 2, append-entries-max: 2, scrub-interval: 5500ms, scrub-rate: 268435456}
network: {delay: 205us, jitter: 1ms, tail: 1/184, tail-max: 53ms, drop: 1/698, corrupt: 1/4341, bandwidth: 10660kB/s, cut-noticed: 2004ms}
disk: 50us..500us
segments: {bytes: 8192, checkpoint-bytes: 1024, young: 2, tick: 500ms, padded: 1/1}
turn: 5us
clients: {rate: 50/s, keys: 12, sets: 2, gets: 1, timeout: 200ms..1132ms}
duration: 5s
steps:
  - at: 489849us
    cut-one-way: {from: [node3], to: [node1, node2]}
  - at: 1077246us
    heal:
  - at: 1740911us
    rumour: {from: any running, to: any running, about: any, says: left}
  - at: 1850135us
    disk: {node: any running, fault: fsync-error-lands}
  - at: 1889858us
    disk: {node: any running, fault: full, for: 100ms}
  - at: 2799898us
    start-all:
  - at: 3399292us
    rumour: {from: any running, to: any running, about: coordinator, says: dead}
  - at: 3878768us
    half-open: {from: any running, to: any running, for: 3s}
  - at: 4299924us
    clock-drift: {node: any, drift: 54439ppm}
  - at: 4531021us
    cut-one-way: {from: [node3, node2], to: [node1]}
  - at: 4723095us
    slow: {node: any running, factor: 100, for: 30ms}
  - at: 4806867us
    heal:
  - on: appended
    partition: 1
    nth: 20
    from: 3240179us
    delay: 1780us
    crash: {node: it, restart: 622us, effects: 4}
  - on: write-succeeded
    partition: 0
    nth: 2
    from: 2587870us
    delay: 2643us
    crash: {node: it, restart: 300ms, effects: 4}
  - on: appended
    partition: 2
    nth: 5
    from: 2117883us
    crash: {node: it, loses: everything, restart: 1271us}
  - on: write-succeeded
    partition: 3
    nth: 20
    from: 4421137us
    delay: 1558us
    crash: {node: it, loses: everything, restart: 421us, effects: 3}
  - on: write-succeeded
    partition: 0
    nth: 2
    from: 963479us
    delay: 1271us
    crash: {node: it, restart: 2358us, effects: 1}
  - on: appended
    partition: 3
    from: 3821974us
    crash: {node: it, loses: nothing, restart: 654us}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 463542us
    add-token: t22
  - at: 1352779us
    cut: [[node1], [node2, node3]]
  - at: 2232552us
    heal:
  - at: 1414135us
    revoke-token: t22
  - at: 1805716us
    crash: {node: any running, loses: everything, restart: 1301254us, effects: 5}
  - at: 1728347us
    add-token: t27
  - at: 2138226us
    pause: {node: any running, for: 1542643us}
  - at: 2232404us
    revoke-token: t27
  - at: 2296158us
    reset: {from: any running, to: any running}
  - at: 2244716us
    damage: {node: any, kind: value-bit}
  - at: 4543716us
    damage: {node: any, kind: value-zeros}
  - at: 2231812us
    damage: {node: any, kind: record-bit}
  - at: 4335691us
    damage: {node: any, kind: record-bit}
  - at: 4958564us
    damage: {node: any, kind: record-bit}
  - at: 3808905us
    damage: {node: any, kind: record-bit}
  - at: 0s
    cold-keys: 12
