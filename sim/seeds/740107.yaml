# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: seed 740107
about: |-
  Drawn by the nemesis. With --zones --no-replicas --damage --small --circuit-relay --segments.
defaults: bare
partitions: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, log-retain: 1B, log-min: 8kB, lazy-flush: 20ms, write-back-bytes-per-ms: 30, commit-delay-max: 4ms, thrifty-delay: 50ms, value-cache: 0B, inflight-appends-max: 1, append-entries-max: 64, scrub-interval: 3500ms, scrub-rate: 268435456}
circuit-relay: true
network: {delay: 122us, jitter: 200us, tail-max: 2791ms, duplicate: 1/118, reorder: 1/381, corrupt: 1/3681, cut-noticed: 1585ms}
disk: 50us..500us
segments: {bytes: 65536, checkpoint-bytes: 1024, young: 0, tick: 500ms, padded: 1/1}
clocks: {node1: {offset: 2324861us, drift: 77ppm}, node2: {offset: 8097518us, drift: -64ppm}, node3: {offset: 7703660us, drift: -54ppm}}
zones: {node3: {zone: a, prefers: a}, node2: {zone: b, prefers: a}, node1: {zone: a, prefers: a}}
clients: {rate: 50/s, keys: 3, sets: 1, deletes: 2, gets: 6, timeout: 200ms..2670ms, retries: 2}
duration: 5s
steps:
  - at: 584175us
    cut-one-way: {from: [node2], to: [node1, node3]}
  - at: 2061326us
    start-all:
  - at: 3785273us
    crash: {node: any running, loses: everything, restart: 100us}
  - at: 4646997us
    pause: {node: any running, for: 1555582us}
  - on: installing
    nth: 20
    from: 1839151us
    delay: 1778us
    crash: {node: master of 1, loses: nothing, effects: 4}
  - on: deposed
    from: 460815us
    delay: 1741us
    heal:
  - on: appended
    partition: 1
    nth: 5
    from: 4701122us
    delay: 799us
    crash: {node: it, restart: 200us, effects: 4}
  - on: voted
    partition: 1
    nth: 20
    from: 2199882us
    crash: {node: it, restart: 2130us, effects: 3}
  - on: deposed
    partition: 1
    from: 4066267us
    heal:
  - on: deposed
    from: 3768507us
    heal:
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 3988489us
    crash: {node: node3, restart: 2561901us}
  - at: 3988489us
    crash: {node: node1, restart: 2561901us}
  - at: 0s
    without-replicas: {count: 2, life: 801421us}
  - at: 1984900us
    damage: {node: any, kind: missing-segment}
  - at: 2570695us
    damage: {node: any, kind: value-zeros}
  - at: 3658545us
    damage: {node: any, kind: value-zeros}
  - at: 4690684us
    damage: {node: any, kind: record-bit}
  - at: 4055973us
    damage: {node: any, kind: record-bit}
  - at: 3304681us
    damage: {node: any, kind: missing-segment}
  - at: 0s
    cold-keys: 12
