# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: losses 2027-01-02-1200
about: |-
  Machines are permanently lost, and replaced or not. With --scaling --segments.
defaults: bare
nodes: 6
partitions: 4
replicas: 5
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 300ms, plan-patience: 2s, small-partition-bytes: 1, lazy-flush: 20ms}
network: {delay: 188us, jitter: 1ms, cut-noticed: 1ms}
disk: 50us..500us
segments: {bytes: 8192, young: 0, padded: 1/8}
clients: {rate: 20/s, keys: 40, sets: 4, gets: 3, timeout: 200ms..500ms, retries: 1}
joiners: [node6]
duration: 5s
steps:
  - at: 3551823us
    start: node6
  - at: 4048716us
    lose: any running
  - at: 1308146us
    scale: 4
  - at: 3762687us
    scale: 4
  - at: 2947698us
    disk: {node: any running, fault: out-of-space, for: 6s}
  - at: 400546us
    scale: 1
  - at: 1692066us
    scale: 8
  - at: 2319290us
    scale: 1
  - at: 3114508us
    scale: 16
  - at: 3619267us
    scale: 1
  - at: 4277339us
    scale: 8
  - at: 5s
    cancel-plan:
  - on: seal-appended
    nth: 10
    disk: {node: any running, fault: stall, for: 3420ms}
  - on: seal-appended
    nth: 5
    disk: {node: any running, fault: stall, for: 1358ms}
  - on: map-merged-appended
    nth: 3
    from: 2634719us
    isolate: coordinator
