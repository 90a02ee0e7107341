# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: store 61
about: |-
  Partitions split and merge, and plans begin and end. Clients use the store. With --circuit-relay.
defaults: bare
nodes: 5
replicas: 2
tuning: {heartbeat: 20ms, election-timeout-min: 100ms, election-timeout-max: 200ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 300ms, plan-patience: 2s, log-retain: 1B, log-min: 1B, lazy-flush: 20ms, write-back-bytes-per-ms: 30, commit-delay-max: 4ms, thrifty-delay: 0s, value-cache: 1500B, inflight-appends-max: 2, append-entries-max: 1}
circuit-relay: true
network: {delay: 107us, jitter: 1ms, tail-max: 2743ms, duplicate: 1/64, cut-noticed: 4695ms}
disk: 50us..20ms
turn: 5us
clocks: {node1: {offset: 3890064us, drift: -141ppm}, node2: {offset: 9181805us, drift: -284ppm}, node3: {offset: 8898882us, drift: 476ppm}, node4: {offset: 4740663us, drift: -470ppm}, node5: {offset: 5332584us, drift: -148ppm}}
slowness: {node2: 5}
store: {workloads: [scans, expiry], timeout: 200ms..300ms}
late: [node3]
duration: 5s
steps:
  - at: 111965us
    start: any stopped
  - at: 1149640us
    crash: {node: any running, loses: nothing, effects: 5}
  - at: 1902843us
    start-all:
  - at: 4783656us
    start-all:
  - on: committed
    partition: 0
    from: 124127us
    delay: 282us
    crash: {node: it, restart: 1564us}
  - on: committed
    partition: 0
    nth: 2
    from: 2455917us
    delay: 1927us
    crash: {node: it, restart: 2ms, effects: 6}
  - on: won
    partition: 0
    nth: 5
    from: 2545065us
    delay: 1524us
    crash: {node: it, restart: 2415us, effects: 4}
  - on: deposed
    partition: 0
    nth: 5
    from: 426176us
    heal:
  - on: won
    partition: 0
    nth: 2
    from: 595789us
    crash: {node: it, restart: 1411us}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 611634us
    scale: 8
  - at: 976845us
    scale: 1
  - at: 2293886us
    scale: 8
  - at: 2886419us
    scale: 1
  - at: 4042496us
    scale: 16
  - at: 4504315us
    scale: 2
  - at: 1936643us
    leave: any running
  - on: seal-appended
    nth: 7
    disk: {node: any running, fault: stall, for: 3421ms}
  - on: seal-appended
    nth: 9
    disk: {node: any running, fault: stall, for: 3828ms}
  - on: map-commit-merge-committed
    from: 4907813us
    delay: 1634us
    crash: {node: it, restart: 875us, effects: 5}
  - on: seal-appended
    nth: 5
    from: 1675435us
    pause: {node: coordinator, for: 500ms}
  - at: 2860754us
    wall-clock: {node: node3, ahead: 3600s}
  - at: 777657us
    wall-clock: {node: node3, ahead: 2592000s}
  - at: 2008968us
    wall-clock: {node: node3, behind: 300ms}
  - at: 2148773us
    wall-clock: {node: node3, behind: 300ms}
