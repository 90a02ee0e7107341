# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: collections 610942
about: |-
  A slave lags behind a merge and a split, and has a damaged record that the others have deleted since. It must not
  take the record for lost.
seed: "610942"
defaults: bare
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, plan-patience: 30s, lazy-flush: 0s, commit-delay-max: 0s, thrifty-delay: 0s, value-cache: 0B, inflight-appends-max: 1, append-entries-max: 1, uncommitted-bytes-max: 300, unrouted-bytes-max: 2000, snapshot-installs-max: 2, scrub-interval: 3500ms, scrub-rate: 268435456, turn-read-bytes-max: 1}
segments: {bytes: 65536, checkpoint-bytes: 1024, young: 0, tick: 500ms, padded: 1/1}
turn: 500us
clocks: {node1: {offset: 305692us, drift: 107ppm}, node2: {offset: 5819780us, drift: 243ppm}, node3: {offset: 3516699us, drift: 271ppm}}
store: {workloads: [collections], rate: 15/s, timeout: 200ms..4s}
duration: 3s
steps:
  - at: 670003us
    garble: {from: any running, to: any running, channel: membership}
  - id: 3
    at: 1715752us
    crash: {node: any running, loses: everything, restart: 500ms}
  - id: 10
    at: 65408us
    scale: 2
  - id: 13
    at: 1832811us
    scale: 1
  - id: 14
    at: 2539984us
    scale: 2
  - id: 19
    on: seal-appended
    nth: 2
    disk: {node: any running, fault: stall, for: 1105ms}
  - id: 25
    at: 1688541us
    damage: {node: any, kind: record-bit}
