# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: edits 1dfdc4237920-1601
about: |-
  Files and commands disagree, and the cluster follows the newest request. With --damage --small --segments.
defaults: bare
nodes: 4
partitions: 4
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, reconnect-interval: 2s, scrub-interval: 3500ms, scrub-rate: 268435456}
network: {delay: 140us, jitter: 20us}
disk: 50us..5ms
segments: {checkpoint-bytes: 1024, young: 3, tick: 500ms, padded: 1/1}
clients: {rate: 5/s, sets: 4, gets: 3, timeout: 200ms..3s}
duration: 5s
steps:
  - at: 27644us
    isolate: coordinator
  - at: 37644us
    heal:
  - at: 467827us
    cancel-plan:
  - at: 1093301us
    edit: {node: any running, partitions: 4, groups: [[node2, node3, node4]]}
  - at: 1098341us
    pause: {node: any running, for: 10ms}
  - at: 2025477us
    edit: {node: any running, partitions: 1}
  - at: 2152560us
    edit: {node: any running, like: any}
  - at: 2569237us
    edit: {node: any running, like: any}
  - at: 3007347us
    edit: {node: any running, partitions: 4}
  - at: 3282793us
    edit: {node: any running, groups: [[node4, node1]]}
  - at: 3984074us
    edit: {node: any running, groups: [[node1, node2, node3]]}
  - at: 4023687us
    edit: {node: any running, partitions: 1, groups: [[node3, node4, node1]]}
  - at: 4600610us
    edit: {node: any running, groups: [[node4, node1], [node4]]}
  - at: 3964959us
    damage: {node: any, kind: value-zeros}
  - at: 2998840us
    damage: {node: any, kind: cut-segment}
  - at: 3503855us
    damage: {node: any, kind: value-zeros}
  - at: 1832996us
    damage: {node: any, kind: cut-segment}
  - at: 3484196us
    damage: {node: any, kind: cut-segment}
  - at: 4460173us
    damage: {node: any, kind: cut-segment}
  - at: 1782555us
    damage: {node: any, kind: missing-segment}
  - at: 2671124us
    damage: {node: any, kind: record-bit}
  - at: 4167228us
    damage: {node: any, kind: cut-segment}
  - at: 2431629us
    damage: {node: any, kind: record-bit}
  - at: 3186229us
    damage: {node: any, kind: record-bit}
  - at: 4715649us
    damage: {node: any, kind: value-zeros}
  - at: 0s
    cold-keys: 12
