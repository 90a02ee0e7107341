# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: job-queue 1420
about: |-
  Workers run the jobs of a queue. With --small --segments.
defaults: bare
partitions: 2
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 300ms, plan-patience: 30s, lazy-flush: 20ms, commit-delay-max: 4ms, thrifty-delay: 10ms, value-cache: 4MiB, inflight-appends-max: 64, append-entries-max: 2, log-max: 2kB, uncommitted-bytes-max: 300, unrouted-bytes-max: 100, snapshot-installs-max: 2, turn-read-bytes-max: 30}
network: {delay: 47us, jitter: 20us, tail-max: 239ms, loss: 1/1462, reorder: 1/149, cut-noticed: 999ms}
disk: 50us..2ms
segments: {bytes: 8192, checkpoint-bytes: 32768, tick: 500ms, padded: 1/8}
duration: 2s
steps:
  - at: 50686us
    crash: {node: any running, restart: 900ms, effects: 6}
  - at: 305279us
    bridge: any
  - at: 394677us
    heal:
  - at: 630014us
    start: any stopped
  - at: 652244us
    crash: {node: any running, loses: everything, restart: 40ms, effects: 3}
  - at: 1034887us
    disk: {node: any running, fault: slow, for: 30ms, factor: 1000}
  - at: 1168471us
    pause: {node: any running, for: 2182204us}
  - at: 1215415us
    start: any stopped
  - at: 1531490us
    disk: {node: any running, fault: slow, for: 100ms, factor: 100}
  - at: 1773784us
    rumour: {from: any running, to: any running, about: any running, says: dead}
  - at: 905539us
    forget-flows: {from: any running, to: any running}
  - at: 370896us
    forget-flows: {from: any running, to: any running}
  - at: 346941us
    forget-flows: {from: any running, to: any running}
  - at: 238837us
    scale: 2
  - at: 687128us
    scale: 2
  - at: 933768us
    scale: 1
  - at: 1209132us
    scale: 2
  - at: 1401959us
    scale: 1
  - at: 1983236us
    scale: 2
  - on: seal-appended
    nth: 4
    disk: {node: any running, fault: stall, for: 797ms}
  - on: seal-appended
    nth: 8
    disk: {node: any running, fault: stall, for: 1931ms}
  - on: seal-appended
    nth: 6
    disk: {node: any running, fault: stall, for: 2163ms}
  - at: 0s
    job-queue: 30/s
