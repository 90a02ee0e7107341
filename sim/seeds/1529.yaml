# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: job-queue 1529
about: |-
  Workers run the jobs of a queue. With --circuit-relay --segments.
defaults: bare
nodes: 1
partitions: 2
replicas: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 1s, plan-patience: 30s, lazy-flush: 0s, write-back-bytes-per-ms: 30, commit-delay-max: 0s, thrifty-delay: 0s, value-cache: 4MiB, inflight-appends-max: 64, append-entries-max: 1}
circuit-relay: true
network: {delay: 426us, jitter: 20us, tail: 1/129, tail-max: 1256ms, reorder: 1/346, corrupt: 1/4620, cut-noticed: 2480ms}
disk: 50us..2ms
segments: {bytes: 4096, checkpoint-bytes: 2048, young: 2, tick: 500ms, padded: 1/1}
turn: 5us
duration: 2s
steps:
  - at: 436244us
    cut: [[node1], []]
  - at: 1042830us
    start-all:
  - at: 1742389us
    pause: {node: master of 1, for: 3787227us}
  - on: won
    partition: 1
    from: 1529648us
    isolate: it
  - on: won
    from: 370954us
    isolate: {node: it, direction: in}
  - on: won
    partition: 0
    from: 782586us
    delay: 2594us
    isolate: {node: it, direction: out}
  - on: won
    nth: 2
    from: 674986us
    delay: 266us
    isolate: {node: it, direction: in}
  - at: 121128us
    scale: 1
  - at: 405415us
    scale: 2
  - at: 1074747us
    cancel-plan:
  - at: 731677us
    scale: 1
  - at: 872765us
    cancel-plan:
  - at: 997707us
    scale: 2
  - at: 1031587us
    cancel-plan:
  - at: 1361330us
    scale: 1
  - at: 1520521us
    scale: 2
  - at: 1735003us
    scale: 1
  - at: 2s
    cancel-plan:
  - on: map-scale-committed
    nth: 2
    from: 842812us
    disk: {node: it, fault: stall, for: 4s}
  - on: seal-appended
    nth: 3
    from: 856441us
    delay: 2140us
    crash: {node: it, restart: 1166us}
  - at: 0s
    job-queue: 30/s
