# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: collections 700285
about: |-
  Clients use collections and blocking commands. With --damage --small.
defaults: bare
partitions: 2
replicas: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, scrub-interval: 3500ms, scrub-rate: 268435456, inline-work-max: 10, renewed-timeout-min: 250ms}
disk: 100us..4ms
segments: {checkpoint-bytes: 1024, tick: 500ms, padded: 1/1}
store: {workloads: [queues], rate: 20/s, timeout: 200ms..1s}
duration: 1500ms
steps:
  - on: committed
    partition: 1
    from: 456459us
    crash: {node: it, restart: 8ms}
  - on: committed
    nth: 5
    from: 931468us
    crash: {node: it, loses: everything, restart: 2054us}
  - at: 143505us
    scale: 1
  - at: 1500ms
    cancel-plan:
  - at: 480326us
    scale: 2
  - at: 797345us
    scale: 2
  - at: 1250333us
    scale: 2
  - at: 1500ms
    cancel-plan:
  - at: 1080319us
    leave: any running
  - at: 0s
    without-replicas: {life: 1s}
  - at: 1151815us
    stop: master of 0
  - at: 1405058us
    damage: {node: any, kind: missing-segment}
  - at: 843916us
    damage: {node: any, kind: record-bit}
  - at: 938904us
    damage: {node: any, kind: cut-segment}
  - at: 1063352us
    damage: {node: any, kind: record-bit}
  - at: 901780us
    damage: {node: any, kind: missing-segment}
  - at: 763655us
    damage: {node: any, kind: value-zeros}
  - at: 934773us
    damage: {node: any, kind: value-zeros}
  - at: 1136360us
    damage: {node: any, kind: missing-segment}
  - at: 1432183us
    damage: {node: any, kind: cut-segment}
  - at: 988868us
    damage: {node: any, kind: value-zeros}
  - at: 1180557us
    damage: {node: any, kind: cut-segment}
  - at: 955747us
    damage: {node: any, kind: record-bit}
