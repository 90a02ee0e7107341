# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: deploys 8e11ceb14326-248
about: |-
  Every node is replaced by one with a new name and an empty disk. With --scaling --leases --collections --untagged --small --segments.
defaults: bare
partitions: 2
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, clock-drift-percent-max: 20, probe-interval: 1s, probe-timeout: 500ms, replace-after: 20s, log-retain: 1B, log-min: 300B, lazy-flush: 20ms, commit-delay-max: 4ms, thrifty-delay: 10ms, value-cache: 4MiB, inflight-appends-max: 64, append-entries-max: 2}
network: {delay: 385us, jitter: 20us, tail: 1/103, tail-max: 2929ms, drop: 1/340, bandwidth: 6144MB/s, cut-noticed: 20ms}
disk: 50us..500us
segments: {bytes: 4096, checkpoint-bytes: 16384, tick: 500ms, padded: 1/1}
turn: 1ms
clocks: {node1: {offset: 9237323us, drift: -100000ppm}, node2: {offset: 6093444us, drift: 100000ppm}, node3: {offset: 9879195us, drift: 84051ppm}}
slowness: {node1: 20}
store: {workloads: [collections, retried-programs, untagged], rate: 7/s, timeout: 200ms..1s}
duration: 15s
steps:
  - at: 0s
    deploy: {order: start-first, stop: leave, drain: 5s}
  - at: 406165us
    scale: 4
  - at: 4002106us
    scale: 1
  - at: 6536667us
    scale: 4
  - at: 9092128us
    scale: 1
  - at: 9335999us
    cancel-plan:
  - at: 13347003us
    scale: 4
  - on: seal-appended
    nth: 3
    disk: {node: any running, fault: stall, for: 3440ms}
  - on: seal-appended
    nth: 3
    disk: {node: any running, fault: stall, for: 1798ms}
  - on: absorb-appended
    nth: 5
    from: 10285957us
    crash: {node: it, loses: nothing, restart: 2408us}
  - on: absorb-appended
    nth: 2
    from: 615429us
    disk: {node: it, fault: stall, for: 1s}
  - on: absorb-appended
    from: 5479464us
    delay: 1801us
    pause: {node: any running, for: 5s}
  - on: absorb-appended
    nth: 5
    from: 3696173us
    delay: 1267us
    crash: {node: it, restart: 2722us}
  - on: map-unseal-appended
    from: 10554208us
    crash: {node: coordinator, restart: 200ms, effects: 5}
  - on: absorb-appended
    from: 6644712us
    disk: {node: it, fault: stall, for: 400ms}
  - on: map-unseal-appended
    nth: 5
    from: 14183045us
    crash: {node: it, loses: nothing, restart: 700ms}
  - on: map-scale-committed
    nth: 5
    from: 13721791us
    delay: 1583us
    crash: {node: it, restart: 8s}
  - on: map-unseal-appended
    from: 5156749us
    delay: 688us
    disk: {node: it, fault: stall, for: 30ms}
  - on: map-split-committed
    nth: 3
    from: 441954us
    crash: {node: coordinator, restart: 777us}
  - on: absorb-appended
    nth: 3
    from: 5716517us
    delay: 2233us
    crash: {node: it, restart: 6s}
  - at: 120173us
    isolate: master of 1
  - at: 1936485us
    heal:
  - at: 920708us
    isolate: master of 0
  - at: 2107842us
    heal:
  - at: 3845378us
    isolate: master of 0
  - at: 4272781us
    heal:
  - at: 6021702us
    isolate: {node: master of 0, direction: out}
  - at: 6144434us
    heal:
  - at: 6903437us
    isolate: master of 1
  - at: 7496934us
    heal:
  - at: 8237673us
    isolate: master of 1
  - at: 8872556us
    heal:
  - at: 10864500us
    isolate: master of 1
  - at: 11726608us
    heal:
  - at: 11901105us
    isolate: {node: master of 1, direction: out}
  - at: 13150032us
    heal:
  - at: 13761237us
    isolate: master of 1
  - at: 15s
    heal:
  - at: 14987364us
    isolate: master of 1
  - at: 15s
    heal:
  - at: 342190us
    scale: 4
  - on: map-split-appended
    from: 342190us
    lose-frames: {to: any running, channel: cluster, for: 203978us}
  - on: map-finish-committed
    from: 342190us
    delay: 99841us
    scale: 1
  - on: absorb-appended
    from: 342190us
    lose-frames: {to: master of 0, channel: kv, for: 215820us}
  - at: 2544327us
    scale: 4
  - on: map-split-appended
    from: 2544327us
    lose-frames: {to: slave of 0, channel: kv, for: 246124us}
  - on: map-finish-committed
    from: 2544327us
    delay: 56728us
    scale: 1
  - on: absorb-appended
    from: 2544327us
    lose-frames: {to: slave of 0, channel: kv, for: 270678us}
  - at: 4429829us
    scale: 4
  - on: map-split-appended
    from: 4429829us
    lose-frames: {to: slave of 0, channel: kv, for: 296501us}
  - on: map-finish-committed
    from: 4429829us
    delay: 69386us
    scale: 1
  - on: absorb-appended
    from: 4429829us
    lose-frames: {to: slave of 0, channel: kv, for: 91310us}
  - at: 6465730us
    scale: 4
  - on: map-split-appended
    from: 6465730us
    crash: {node: master of 0, restart: 224066us, effects: 14}
  - on: map-finish-committed
    from: 6465730us
    delay: 72724us
    scale: 1
  - on: absorb-appended
    from: 6465730us
    crash: {node: master of 0, restart: 68999us, effects: 13}
  - at: 8269630us
    scale: 4
  - on: map-split-appended
    from: 8269630us
    pause: {node: slave of 0, for: 145854us}
  - on: split-applied
    from: 8269630us
    delay: 289128us
    cancel-plan:
  - at: 9254096us
    scale: 4
  - on: map-split-appended
    from: 9254096us
    pause: {node: slave of 0, for: 138004us}
  - on: split-applied
    from: 9254096us
    delay: 389297us
    cancel-plan:
  - at: 9964993us
    scale: 4
  - on: map-split-appended
    from: 9964993us
    lose-frames: {to: master of 0, channel: kv, for: 227243us}
  - on: map-finish-committed
    from: 9964993us
    delay: 23955us
    scale: 1
  - at: 12065889us
    scale: 4
  - on: map-split-appended
    from: 12065889us
    lose-frames: {to: any running, channel: cluster, for: 168514us}
  - on: map-finish-committed
    from: 12065889us
    delay: 68023us
    scale: 1
  - on: absorb-appended
    from: 12065889us
    lose-frames: {to: slave of 0, channel: kv, for: 80775us}
  - at: 14014999us
    scale: 4
  - on: map-split-appended
    from: 14014999us
    lose-frames: {to: master of 0, channel: kv, for: 132764us}
  - on: split-applied
    from: 14014999us
    delay: 216111us
    cancel-plan:
  - at: 14778068us
    scale: 4
  - on: map-split-appended
    from: 14778068us
    lose-frames: {to: slave of 0, channel: kv, for: 274768us}
