# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: deploys 822f13a6e4da-1555
about: |-
  Every node is replaced by one with a new name and an empty disk. With --scaling --groups --small.
defaults: bare
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 60s, lazy-flush: 1ms, commit-delay-max: 1ms, thrifty-delay: 10ms, value-cache: 0B, inflight-appends-max: 1, inflight-bytes-max: 50, append-entries-max: 2, inline-work-max: 20, renewed-timeout-min: 250ms}
network: {delay: 287us, jitter: 1ms, tail-max: 1928ms, cut-noticed: 2170ms}
disk: 50us..500us
turn: 5us
store: {workloads: [collections, retried-programs, groups], rate: 5/s, timeout: 200ms..1s}
duration: 15s
steps:
  - at: 0s
    deploy: {order: start-first, drain: 1500ms}
  - at: 1500400us
    scale: 2
  - at: 5201783us
    scale: 1
  - at: 10125895us
    scale: 2
  - at: 10461867us
    cancel-plan:
  - at: 11364714us
    scale: 2
  - at: 14544670us
    scale: 2
  - on: seal-appended
    disk: {node: any running, fault: stall, for: 864ms}
  - on: absorb-committed
    from: 4132910us
    crash: {node: it, loses: nothing, effects: 6}
  - on: absorb-committed
    nth: 3
    from: 5300556us
    delay: 2125us
    crash-all: {loses: nothing, restart: 256ms}
  - on: absorb-committed
    from: 9229164us
    crash: {node: it, restart: 736us}
  - on: absorb-committed
    nth: 5
    from: 2569701us
    crash: {node: it, loses: everything, restart: 2411us}
  - on: absorb-committed
    nth: 3
    from: 11144223us
    crash-all: {loses: everything, restart: 81ms}
