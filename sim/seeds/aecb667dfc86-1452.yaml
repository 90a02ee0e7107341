# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: edits aecb667dfc86-1452
about: |-
  Files and commands disagree, and the cluster follows the newest request. With --store --damage --small --circuit-relay.
defaults: bare
nodes: 5
partitions: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, reconnect-interval: 2s, history: 500B, scrub-interval: 3500ms, scrub-rate: 268435456}
circuit-relay: true
network: {delay: 184us, jitter: 200us}
disk: 50us..5ms
segments: {bytes: 32768, checkpoint-bytes: 1024, young: 3, tick: 500ms, padded: 1/1}
turn: 200us
store: {workloads: [transactions, expiry, scans, watches, counters, locks, slots, clears], rate: 20/s, timeout: 200ms..3s}
duration: 5s
steps:
  - at: 700936us
    edit: {node: any running, groups: [[node5, node1], [node5]]}
  - at: 2538592us
    link: {from: any running, for: 200ms, delay: 30ms}
  - at: 3168212us
    edit: {node: any running, partitions: 1}
  - at: 3667990us
    scale: 2
  - at: 1431272us
    wall-clock: {node: node3, behind: 300ms}
  - at: 108737us
    wall-clock: node2
  - at: 436538us
    wall-clock: {node: node2, behind: 5s}
  - at: 645677us
    wall-clock: {node: node2, behind: 3600s}
  - at: 2376207us
    wall-clock: {node: node2, ahead: 2592000s}
  - at: 1951756us
    damage: {node: any, kind: cut-segment}
  - at: 4792390us
    damage: {node: any, kind: cut-segment}
  - at: 1983009us
    damage: {node: any, kind: value-zeros}
  - at: 4755317us
    damage: {node: any, kind: record-bit}
  - at: 1873153us
    damage: {node: any, kind: value-zeros}
  - at: 2942303us
    damage: {node: any, kind: value-bit}
  - at: 3232914us
    damage: {node: any, kind: missing-segment}
  - at: 3328027us
    damage: {node: any, kind: cut-segment}
  - at: 4158157us
    damage: {node: any, kind: missing-segment}
  - at: 4585450us
    damage: {node: any, kind: record-bit}
  - at: 4464625us
    damage: {node: any, kind: value-zeros}
  - at: 4916254us
    damage: {node: any, kind: value-zeros}
