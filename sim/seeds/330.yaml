# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: edits 330
about: |-
  Files and commands disagree, and the cluster follows the newest request. With --zones --scaling --untagged --damage --segments.
defaults: bare
nodes: 5
replicas: 2
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, scrub-interval: 3500ms, scrub-rate: 268435456}
network: {delay: 385us, jitter: 20us}
disk: 50us..5ms
segments: {bytes: 8192, checkpoint-bytes: 1024, young: 3, tick: 500ms, padded: 1/1}
zones: {node5: {zone: a, prefers: a}, node3: {zone: b, prefers: a}, node4: {zone: c, prefers: a}, node2: {zone: a, prefers: a}, node1: {zone: b, prefers: a}}
store: {workloads: [untagged, transactions, expiry, scans, backups], rate: 7/s, timeout: 200ms..1s}
duration: 5s
steps:
  - at: 87669us
    edit: {node: any running, groups: [[node1, node2, node3], [node3, node4, node5]]}
  - at: 228465us
    edit: {node: any running, groups: [[node5]]}
  - at: 412970us
    scale: 1
  - at: 525513us
    edit: {node: any running, partitions: 1, groups: [[node1], [node4]]}
  - at: 922469us
    edit: {node: any running, like: any}
  - at: 1064783us
    edit: {node: any running, groups: [[node1, node2], [node3]]}
  - at: 1456989us
    pause: {node: coordinator, for: 10ms}
  - at: 1665792us
    edit: {node: any running, partitions: 2}
  - at: 1817799us
    edit: {node: any running, groups: [[node2, node3], [node5, node1, node2]]}
  - at: 2089149us
    edit: {node: any running, partitions: 8}
  - at: 2096668us
    edit: {node: any running, like: any}
  - at: 2133918us
    scale: 2
  - at: 2446416us
    edit: {node: any running, groups: [[node2, node3, node4], [node1]]}
  - at: 2655685us
    edit: {node: any running, like: any}
  - at: 2720342us
    edit: {node: any running, partitions: 8, replicas: 3}
  - at: 3112597us
    pause: {node: coordinator, for: 1s}
  - at: 3488336us
    edit: {node: any running, like: any}
  - at: 3851820us
    edit: {node: any running, like: any}
  - at: 4049061us
    edit: {node: any running, partitions: 2}
  - at: 4336399us
    scale: 4
  - at: 4685704us
    scale: 4
  - at: 153226us
    crash: {node: node5, restart: 2389619us}
  - at: 153226us
    crash: {node: node2, restart: 2389619us}
  - at: 187413us
    scale: 1
  - at: 901191us
    scale: 16
  - at: 1698674us
    scale: 1
  - at: 3142124us
    cancel-plan:
  - at: 2823535us
    scale: 16
  - at: 3345315us
    scale: 4
  - at: 4987033us
    scale: 8
  - at: 5s
    cancel-plan:
  - on: map-scale-committed
    nth: 2
    from: 2072803us
    delay: 1458us
    crash: {node: it, restart: 800us}
  - on: map-commit-merge-appended
    from: 3325875us
    crash: {node: it, loses: nothing, restart: 2185us, effects: 5}
  - on: map-commit-merge-appended
    from: 1720742us
    delay: 186us
    crash: {node: it, loses: nothing, restart: 2985us, effects: 5}
  - at: 392462us
    scale: 4
  - on: map-split-appended
    from: 392462us
    crash: {node: master of 0, loses: everything, restart: 212412us, effects: 11}
  - on: map-finish-committed
    from: 392462us
    delay: 80436us
    scale: 1
  - at: 2501530us
    scale: 4
  - on: map-split-appended
    from: 2501530us
    lose-frames: {to: any running, channel: cluster, for: 161666us}
  - on: split-applied
    from: 2501530us
    delay: 324455us
    cancel-plan:
  - on: absorb-appended
    from: 2501530us
    crash: {node: master of 0, loses: everything, restart: 273185us, effects: 6}
  - at: 3372589us
    scale: 4
  - on: map-split-appended
    from: 3372589us
    pause: {node: slave of 0, for: 89395us}
  - on: map-finish-committed
    from: 3372589us
    delay: 14089us
    scale: 1
  - on: absorb-appended
    from: 3372589us
    lose-frames: {to: slave of 0, channel: kv, for: 186105us}
  - at: 2159758us
    damage: {node: any, kind: value-bit}
  - at: 2637846us
    damage: {node: any, kind: value-zeros}
  - at: 1613614us
    damage: {node: any, kind: value-zeros}
  - at: 4539417us
    damage: {node: any, kind: value-zeros}
  - at: 3370111us
    damage: {node: any, kind: cut-segment}
  - at: 3256821us
    damage: {node: any, kind: value-zeros}
  - at: 2104366us
    damage: {node: any, kind: record-bit}
  - at: 4812790us
    damage: {node: any, kind: record-bit}
  - at: 1547844us
    damage: {node: any, kind: value-bit}
  - at: 2148019us
    damage: {node: any, kind: value-bit}
  - at: 2248553us
    damage: {node: any, kind: record-bit}
  - at: 4645571us
    damage: {node: any, kind: record-bit}
