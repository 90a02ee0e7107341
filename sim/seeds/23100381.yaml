# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: store 23100381
about: |-
  Partitions split and merge, and plans begin and end. Clients use the store.
defaults: bare
nodes: 2
partitions: 2
replicas: 3
tuning: {heartbeat: 50ms, election-timeout-min: 500ms, election-timeout-max: 1500ms, probe-interval: 400ms, probe-timeout: 100ms, replace-after: 1s, plan-patience: 30s, log-retain: 1B, log-min: 1kB, lazy-flush: 20ms, commit-delay-max: 4ms, thrifty-delay: 10ms, value-cache: 1500B, inflight-appends-max: 2, append-entries-max: 2, log-max: 2kB, uncommitted-bytes-max: 5000, unrouted-bytes-max: 2000, snapshot-installs-max: 1, history: 500B, turn-read-bytes-max: 1}
network: {delay: 282us, jitter: 200us, tail-max: 55ms, reorder: 1/339, cut-noticed: 969ms}
disk: 50us..20ms
turn: 500us
store: {workloads: [transactions, expiry, scans, watches, counters, locks, upgrade], rate: 60/s, timeout: 200ms..1s}
duration: 4s
steps:
  - at: 880099us
    crash: {node: any running, loses: everything, restart: 600us}
  - at: 3621932us
    cut: [[node1], [node2]]
  - on: won
    from: 2623503us
    crash: {node: it, restart: 200us}
  - on: committed
    from: 2928424us
    delay: 2311us
    crash: {node: it, restart: 1215us}
  - on: write-succeeded
    nth: 2
    from: 3212366us
    delay: 509us
    crash-all: {loses: everything, restart: 141ms}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 668441us
    forget-flows: {from: any running, to: any running}
  - at: 2226155us
    forget-flows: {from: any running, to: any running}
  - at: 1851573us
    forget-flows: {from: any running, to: any running}
  - at: 689562us
    forget-flows: {from: any running, to: any running}
  - at: 261054us
    scale: 8
  - at: 488691us
    scale: 4
  - at: 1385177us
    scale: 8
  - at: 2666160us
    scale: 1
  - at: 3979547us
    scale: 8
  - on: seal-appended
    nth: 11
    disk: {node: any running, fault: stall, for: 1363ms}
  - on: unseal-appended
    nth: 5
    from: 2772197us
    crash: {node: it, restart: 3s, effects: 6}
  - on: absorb-committed
    nth: 2
    from: 649701us
    delay: 1281us
    crash: {node: it, restart: 1ms, effects: 2}
  - on: absorb-appended
    from: 3919269us
    isolate: {node: it, direction: in}
  - at: 759125us
    upgrade: node1
  - at: 932279us
    upgrade: node2
