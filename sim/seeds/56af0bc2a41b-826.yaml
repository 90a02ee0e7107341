# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: untagged 56af0bc2a41b-826
about: |-
  Clients combine keys without a common tag, while the only partition splits and merges. With --groups --no-replicas --small.
defaults: bare
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, lazy-flush: 0s, commit-delay-max: 0s, thrifty-delay: 10ms, value-cache: 1500B, inflight-appends-max: 2, append-entries-max: 2, inline-work-max: 20, renewed-timeout-min: 250ms}
disk: 50us..2ms
store: {workloads: [untagged, transactions, counters, slots, collections, retried-programs, groups], rate: 7/s, timeout: 200ms..1s}
duration: 4s
steps:
  - at: 621796us
    scale: 2
  - on: map-split-appended
    from: 621796us
    lose-frames: {to: any running, channel: cluster, for: 290517us}
  - on: split-applied
    from: 621796us
    delay: 141662us
    cancel-plan:
  - on: absorb-appended
    from: 621796us
    lose-frames: {to: master of 0, channel: kv, for: 185030us}
  - at: 1478609us
    scale: 2
  - on: map-split-appended
    from: 1478609us
    lose-frames: {to: master of 0, channel: kv, for: 68854us}
  - on: map-finish-committed
    from: 1478609us
    delay: 12406us
    scale: 1
  - on: absorb-appended
    from: 1478609us
    lose-frames: {to: any running, channel: cluster, for: 188516us}
  - at: 3331645us
    scale: 2
  - on: map-split-appended
    from: 3331645us
    lose-frames: {to: any running, channel: cluster, for: 238256us}
  - at: 0s
    without-replicas: {life: 561318us}
