# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: growth 8e11ceb14326-1364
about: |-
  Members join, and the cluster splits by itself. With --moving --leases --revocations --groups --small --segments.
defaults: bare
nodes: 4
replicas: 3
auto: true
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, clock-drift-percent-max: 20, probe-interval: 1s, probe-timeout: 500ms, replace-after: 1s, split-after: 300ms, plan-patience: 10s, log-retain: 1B, log-min: 8kB, lazy-flush: 20ms, write-back-bytes-per-ms: 30, commit-delay-max: 4ms, thrifty-delay: 0s, value-cache: 4MiB, inflight-appends-max: 64, append-entries-max: 1, inline-work-max: 20, renewed-timeout-min: 250ms}
network: {delay: 352us, jitter: 200us, tail-max: 3604ms, duplicate: 1/435, reorder: 1/332, corrupt: 1/1307, cut-noticed: 4820ms}
disk: 50us..2ms
segments: {bytes: 65536, checkpoint-bytes: 32768, young: 2, tick: 125ms, padded: 1/4}
turn: 100us
clocks: {node1: {offset: 8507328us, drift: 100000ppm}, node2: {offset: 8989902us, drift: -100000ppm}, node3: {offset: 3817665us, drift: -100000ppm}, node4: {offset: 4546295us, drift: 15135ppm}}
store: {workloads: [collections, retried-programs, groups], rate: 5/s, timeout: 200ms..1s}
joiners: [node4]
duration: 8s
steps:
  - at: 1376942us
    start: node4
  - on: seal-appended
    nth: 3
    disk: {node: any running, fault: stall, for: 3084ms}
  - on: map-commit-merge-appended
    nth: 3
    from: 45044us
    crash: {node: coordinator, restart: 1748us}
  - on: map-commit-merge-committed
    nth: 5
    from: 358285us
    crash: {node: it, restart: 300us}
  - on: map-commit-merge-committed
    nth: 2
    from: 897782us
    delay: 1596us
    crash: {node: it, loses: nothing, effects: 5}
  - on: map-unseal-appended
    nth: 3
    from: 6886321us
    crash: {node: coordinator, loses: nothing, restart: 200ms, effects: 1}
  - at: 369005us
    isolate: {node: master of 0, direction: out}
  - at: 998795us
    heal:
  - at: 2034614us
    isolate: master of 0
  - at: 2766810us
    heal:
  - at: 2908698us
    isolate: master of 0
  - at: 3569124us
    heal:
  - at: 3992478us
    isolate: {node: master of 0, direction: out}
  - at: 5542995us
    heal:
  - at: 5832704us
    isolate: master of 0
  - at: 6456018us
    heal:
  - at: 7456552us
    isolate: {node: master of 0, direction: in}
  - at: 8s
    heal:
  - at: 682652us
    add-token: t18
  - at: 1652124us
    isolate: {node: coordinator, direction: in}
  - at: 1784751us
    heal:
  - at: 1652226us
    revoke-token: t18
  - at: 3247133us
    add-token: t22
  - at: 3920410us
    lose-frames: {to: any running, channel: cluster, for: 203884us}
  - at: 3920506us
    revoke-token: t22
  - at: 5757957us
    add-token: t25
  - at: 6309660us
    crash: {node: any running, loses: everything, restart: 297852us}
  - at: 6392249us
    revoke-token: t25
  - at: 6680764us
    pause: {node: any running, for: 1820090us}
  - at: 6827291us
    add-token: t29
  - at: 7611813us
    lose-frames: {to: master of 0, channel: cluster, for: 1134711us}
  - at: 7612746us
    revoke-token: t29
  - at: 7952421us
    half-open: {from: coordinator, to: any running, for: 1277988us}
