# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: restores 56af0bc2a41b-355
about: |-
  Backups are taken and restored while clients use collections. With --pubsub --damage --small --circuit-relay.
defaults: bare
partitions: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, scrub-interval: 5500ms, scrub-rate: 268435456}
circuit-relay: true
disk: 100us..4ms
segments: {bytes: 32768, checkpoint-bytes: 1024, young: 3, tick: 500ms, padded: 1/1}
store: {workloads: [queues, restores], rate: 20/s, timeout: 200ms..1s}
duration: 1500ms
steps:
  - on: won
    nth: 5
    from: 1492411us
    delay: 834us
    crash: {node: it, loses: nothing, restart: 1065us}
  - at: 48027us
    scale: 1
  - at: 220903us
    scale: 2
  - at: 569706us
    scale: 1
  - at: 710992us
    scale: 2
  - at: 1099336us
    scale: 1
  - at: 1290832us
    scale: 2
  - at: 1453418us
    scale: 2
  - at: 1383981us
    stop: master of 0
  - at: 0s
    pubsub: 20/s
  - at: 1052554us
    damage: {node: any, kind: missing-segment}
  - at: 790545us
    damage: {node: any, kind: record-bit}
  - at: 1359189us
    damage: {node: any, kind: value-bit}
  - at: 1288926us
    damage: {node: any, kind: missing-segment}
  - at: 1186758us
    damage: {node: any, kind: value-bit}
  - at: 1264415us
    damage: {node: any, kind: value-zeros}
  - at: 1220081us
    damage: {node: any, kind: cut-segment}
  - at: 1237042us
    damage: {node: any, kind: cut-segment}
  - at: 882640us
    damage: {node: any, kind: value-bit}
  - at: 1305542us
    damage: {node: any, kind: record-bit}
  - at: 1042070us
    damage: {node: any, kind: record-bit}
  - at: 1239623us
    damage: {node: any, kind: value-bit}
