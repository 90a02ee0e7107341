# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: scaling 93
about: |-
  Partitions split and merge, and plans begin and end. With --pubsub --damage --small.
defaults: bare
nodes: 4
replicas: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, plan-patience: 10s, log-retain: 1B, log-min: 1B, lazy-flush: 0s, commit-delay-max: 0s, thrifty-delay: 10ms, value-cache: 0B, inflight-appends-max: 1, append-entries-max: 2, scrub-interval: 5500ms, scrub-rate: 268435456}
network: {delay: 398us, jitter: 5ms, tail: 1/136, tail-max: 2810ms, drop: 1/288, duplicate: 1/342, reorder: 1/182, cut-noticed: 3213ms}
disk: 50us..500us
segments: {bytes: 4096, checkpoint-bytes: 1024, tick: 500ms, padded: 1/1}
turn: 500us
slowness: {node4: 2}
clients: {rate: 50/s, keys: 3, deletes: 2, timeout: 200ms..2522ms, retries: 2}
duration: 10s
steps:
  - at: 11610us
    crash: {node: any running, loses: everything, effects: 4}
  - at: 922261us
    star: any
  - at: 1310095us
    rumour: {from: any running, to: any running, about: any running, says: dead}
  - at: 1905170us
    heal:
  - at: 2015804us
    crash-all: {loses: everything, restart: 264ms}
  - at: 2294162us
    heal:
  - at: 2597676us
    chain:
  - at: 3586550us
    heal:
  - at: 4474156us
    slow: {node: any running, factor: 20, for: 500ms}
  - at: 4761053us
    heal:
  - at: 5041612us
    start-all:
  - at: 5405649us
    rumour: {from: any running, to: any running, about: coordinator, says: suspect}
  - at: 5434064us
    start-all:
  - at: 5437825us
    crash: {node: any running, loses: nothing, restart: 900ms, effects: 4}
  - at: 5882703us
    crash: {node: any running, restart: 20ms, effects: 5}
  - at: 6675775us
    crash: {node: any running, loses: everything, restart: 80ms, effects: 5}
  - at: 6747012us
    crash: {node: any running, loses: everything, restart: 300us, effects: 3}
  - at: 6927638us
    rumour: {from: any running, to: any running, about: any, says: left}
  - at: 7400575us
    start-all:
  - at: 8307656us
    rumour: {from: any running, to: any running, about: any running, says: dead}
  - at: 9954993us
    start-all:
  - on: write-succeeded
    partition: 0
    nth: 5
    from: 7039983us
    crash-all: {loses: everything, restart: 108ms}
  - on: won
    partition: 0
    nth: 5
    from: 7081391us
    isolate: {node: it, direction: in}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 6s
    start-all:
  - at: 6500ms
    heal:
  - at: 8s
    start-all:
  - at: 8500ms
    heal:
  - at: 873644us
    scale: 2
  - at: 3599063us
    scale: 2
  - at: 3901385us
    cancel-plan:
  - at: 4869352us
    scale: 2
  - at: 5935547us
    cancel-plan:
  - at: 6637146us
    scale: 1
  - at: 8356593us
    scale: 2
  - on: absorb-appended
    from: 9827016us
    crash-all: {restart: 54ms}
  - at: 0s
    pubsub: 20/s
  - at: 1787251us
    damage: {node: any, kind: value-zeros}
  - at: 9480236us
    damage: {node: any, kind: cut-segment}
  - at: 4976208us
    damage: {node: any, kind: value-zeros}
  - at: 3554590us
    damage: {node: any, kind: missing-segment}
  - at: 2805931us
    damage: {node: any, kind: value-bit}
  - at: 5139062us
    damage: {node: any, kind: record-bit}
  - at: 0s
    cold-keys: 12
