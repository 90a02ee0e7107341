# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: zones 330498
about: |-
  Replicas are spread over zones, which fail and return. With --revocations --store --untagged --small --circuit-relay.
defaults: bare
nodes: 4
partitions: 2
groups: [[node1, node2, node3], [node2, node3, node4]]
tuning: {heartbeat: 250ms, election-timeout-min: 750ms, election-timeout-max: 1500ms, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 3s, plan-patience: 5s, history: 500B}
circuit-relay: true
network: {delay: 10ms, cut-noticed: 100ms}
disk: 50us..5ms
zones: {node1: b, node2: a, node3: a, node4: a}
store: {workloads: [transactions, expiry, scans, watches, counters, locks, slots, upgrade, untagged], rate: 7/s, timeout: 200ms..300ms}
duration: 5s
steps:
  - at: 2868595us
    rezone: {node: any running, zone: a}
  - at: 557103us
    crash: {node: coordinator, restart: 4038183us}
  - at: 1624323us
    crash: {node: node2, restart: 3980446us}
  - at: 1624323us
    crash: {node: node3, restart: 3980446us}
  - at: 1624323us
    crash: {node: node4, restart: 3980446us}
  - at: 647558us
    lose: {node: any running, declared: 4286663us}
  - at: 544378us
    add-token: t6
  - at: 1302044us
    pause: {node: any running, for: 1701860us}
  - at: 1392482us
    revoke-token: t6
  - at: 1772422us
    half-open: {from: any running, to: any running, for: 1349318us}
  - at: 2091419us
    add-token: t10
  - at: 2830448us
    lose-frames: {to: any running, channel: cluster, for: 1441868us}
  - at: 2896891us
    revoke-token: t10
  - at: 1067002us
    upgrade: node1
  - at: 71742us
    upgrade: node2
  - at: 801959us
    upgrade: node3
  - at: 1486116us
    upgrade: node4
  - at: 495943us
    scale: 4
  - on: map-split-appended
    from: 495943us
    crash: {node: master of 0, restart: 88707us, effects: 17}
  - on: map-finish-committed
    from: 495943us
    delay: 88788us
    scale: 1
  - at: 2364806us
    scale: 4
  - on: map-split-appended
    from: 2364806us
    crash: {node: master of 0, restart: 133319us, effects: 12}
  - on: split-applied
    from: 2364806us
    delay: 15087us
    cancel-plan:
  - on: absorb-appended
    from: 2364806us
    crash: {node: master of 0, loses: everything, restart: 131708us, effects: 16}
  - at: 3043549us
    scale: 4
  - on: map-split-appended
    from: 3043549us
    pause: {node: slave of 0, for: 247692us}
  - on: map-finish-committed
    from: 3043549us
    delay: 29424us
    scale: 1
  - on: absorb-appended
    from: 3043549us
    lose-frames: {to: any running, channel: cluster, for: 270163us}
