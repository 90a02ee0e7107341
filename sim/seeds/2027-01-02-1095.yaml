# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: edits 2027-01-02-1095
about: |-
  Files and commands disagree, and the cluster follows the newest request. With --untagged --damage --small --segments.
defaults: bare
nodes: 5
replicas: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, reconnect-interval: 2s, scrub-interval: 5500ms, scrub-rate: 268435456, locked-revisions: 3}
network: {delay: 146us, jitter: 1ms}
disk: 50us..5ms
segments: {bytes: 65536, checkpoint-bytes: 1024, young: 2, tick: 500ms, padded: 1/1}
store: {workloads: [untagged, transactions, expiry, scans, backups], rate: 7/s, timeout: 200ms..1s}
duration: 5s
steps:
  - at: 164141us
    scale: 1
  - at: 880651us
    scale: 2
  - at: 1259711us
    scale: 1
  - at: 2193525us
    scale: 2
  - at: 3001476us
    crash: {node: coordinator, loses: everything, restart: 100ms, effects: 2}
  - at: 3029236us
    link: {from: any running, for: 1s, delay: 20ms}
  - at: 3033674us
    edit: {node: any running, like: any}
  - at: 3957488us
    edit: {node: any running, partitions: 1, replicas: 3}
  - at: 4824519us
    edit: {node: any running, partitions: 8}
  - at: 4951622us
    edit: {node: any running, replicas: 1}
  - at: 598749us
    scale: 2
  - on: map-split-appended
    from: 598749us
    pause: {node: slave of 0, for: 134807us}
  - on: map-finish-committed
    from: 598749us
    delay: 62171us
    scale: 1
  - at: 2676564us
    scale: 2
  - on: map-split-appended
    from: 2676564us
    lose-frames: {to: slave of 0, for: 197380us}
  - on: map-finish-committed
    from: 2676564us
    delay: 65480us
    scale: 1
  - on: absorb-appended
    from: 2676564us
    lose-frames: {to: slave of 0, channel: kv, for: 103663us}
  - at: 4602731us
    damage: {node: any, kind: missing-segment}
  - at: 4898660us
    damage: {node: any, kind: cut-segment}
  - at: 3324759us
    damage: {node: any, kind: cut-segment}
  - at: 2444135us
    damage: {node: any, kind: missing-segment}
  - at: 1937797us
    damage: {node: any, kind: record-bit}
  - at: 3891491us
    damage: {node: any, kind: missing-segment}
  - at: 4536447us
    damage: {node: any, kind: missing-segment}
  - at: 3704307us
    damage: {node: any, kind: missing-segment}
  - at: 3858156us
    damage: {node: any, kind: missing-segment}
  - at: 4362369us
    damage: {node: any, kind: value-zeros}
  - at: 4656452us
    damage: {node: any, kind: record-bit}
  - at: 3581955us
    damage: {node: any, kind: record-bit}
