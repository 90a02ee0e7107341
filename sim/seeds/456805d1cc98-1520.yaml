# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: deploys 456805d1cc98-1520
about: |-
  Every node is replaced by one with a new name and an empty disk. With --moving --scaling --untagged --small.
defaults: bare
nodes: 4
partitions: 2
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 300ms, log-retain: 1B, log-min: 1B, lazy-flush: 0s, commit-delay-max: 0s, thrifty-delay: 10ms, value-cache: 4MiB, inflight-appends-max: 64, append-entries-max: 2}
network: {delay: 249us, jitter: 5ms, tail-max: 891ms, duplicate: 1/441, reorder: 1/130, corrupt: 1/4724, cut-noticed: 941ms}
disk: 50us..500us
turn: 500us
store: {workloads: [untagged, transactions, counters, slots], rate: 7/s, timeout: 200ms..1s}
duration: 15s
steps:
  - at: 0s
    deploy: {order: stop-first, stop: kill, drain: 1500ms}
  - at: 828464us
    scale: 2
  - at: 3906105us
    scale: 1
  - at: 6614020us
    scale: 2
  - at: 9520629us
    scale: 2
  - at: 12686382us
    scale: 2
  - at: 14578326us
    scale: 1
  - on: seal-committed
    nth: 3
    from: 8873161us
    disk: {node: it, fault: stall, for: 100ms}
  - on: map-seal-appended
    from: 8340884us
    delay: 1662us
    crash: {node: it, restart: 252us, effects: 1}
  - on: seal-committed
    from: 7707924us
    crash: {node: coordinator, restart: 1516us}
  - on: absorb-appended
    from: 3222157us
    delay: 268us
    pause: {node: any running, for: 5s}
  - on: seal-committed
    from: 13462870us
    delay: 1682us
    disk: {node: it, fault: stall, for: 4s}
  - on: absorb-appended
    nth: 5
    from: 3251347us
    disk: {node: it, fault: stall, for: 5s}
  - on: seal-committed
    nth: 5
    from: 9944874us
    crash: {node: it, loses: nothing, restart: 900ms, effects: 4}
  - on: map-seal-appended
    from: 9328145us
    delay: 1143us
    disk: {node: it, fault: stall, for: 50ms}
  - on: seal-committed
    from: 3236918us
    delay: 1689us
    pause: {node: any running, for: 30ms}
  - on: seal-committed
    nth: 3
    from: 1596972us
    delay: 1275us
    isolate: coordinator
  - on: seal-committed
    from: 2888300us
    crash: {node: it, loses: nothing, restart: 2359us, effects: 4}
  - on: map-seal-appended
    nth: 2
    from: 9963205us
    delay: 1385us
    isolate: {node: it, direction: out}
  - on: seal-committed
    nth: 5
    from: 8487771us
    delay: 1435us
    crash-all: {restart: 133ms}
  - at: 406954us
    scale: 1
  - on: absorb-appended
    from: 406954us
    crash: {node: master of 0, restart: 298609us, effects: 15}
  - at: 1706954us
    scale: 2
  - on: map-split-appended
    from: 1706954us
    lose-frames: {to: slave of 0, channel: kv, for: 67275us}
  - on: map-finish-committed
    from: 1706954us
    delay: 71685us
    scale: 1
  - on: absorb-appended
    from: 1706954us
    lose-frames: {to: slave of 0, for: 94446us}
  - at: 3877226us
    scale: 2
  - on: map-split-appended
    from: 3877226us
    crash: {node: master of 0, loses: everything, restart: 207383us, effects: 16}
  - on: split-applied
    from: 3877226us
    delay: 362487us
    cancel-plan:
  - at: 4686960us
    scale: 2
  - on: map-split-appended
    from: 4686960us
    lose-frames: {to: master of 0, channel: kv, for: 249335us}
  - on: map-finish-committed
    from: 4686960us
    delay: 79137us
    scale: 1
  - on: absorb-appended
    from: 4686960us
    lose-frames: {to: master of 0, channel: kv, for: 158857us}
  - at: 6871571us
    scale: 2
  - on: map-split-appended
    from: 6871571us
    crash: {node: master of 0, loses: everything, restart: 145803us, effects: 13}
  - on: split-applied
    from: 6871571us
    delay: 294197us
    cancel-plan:
  - on: absorb-appended
    from: 6871571us
    lose-frames: {to: master of 0, channel: kv, for: 114573us}
  - at: 7650762us
    scale: 2
  - on: map-split-appended
    from: 7650762us
    lose-frames: {to: any running, channel: cluster, for: 297370us}
  - on: split-applied
    from: 7650762us
    delay: 343599us
    cancel-plan:
  - on: absorb-appended
    from: 7650762us
    pause: {node: slave of 0, for: 191975us}
  - at: 8185643us
    scale: 2
  - on: map-split-appended
    from: 8185643us
    crash: {node: master of 0, loses: everything, restart: 180389us, effects: 5}
  - on: map-finish-committed
    from: 8185643us
    delay: 67153us
    scale: 1
  - at: 10261202us
    scale: 2
  - on: map-split-appended
    from: 10261202us
    pause: {node: slave of 0, for: 187106us}
  - on: map-finish-committed
    from: 10261202us
    delay: 93237us
    scale: 1
  - at: 12496514us
    scale: 2
  - on: map-split-appended
    from: 12496514us
    crash: {node: master of 0, loses: everything, restart: 282648us, effects: 6}
  - on: map-finish-committed
    from: 12496514us
    delay: 75871us
    scale: 1
  - on: absorb-appended
    from: 12496514us
    lose-frames: {to: slave of 0, for: 108863us}
