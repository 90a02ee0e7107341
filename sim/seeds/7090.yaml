# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: scaling 7090
about: |-
  A partition absorbed its neighbour in the same turn in which it lost its own state. The neighbour's data stayed on the disk for ever.
defaults: bare
nodes: 4
tuning: {heartbeat: 20ms, election-timeout-min: 100ms, election-timeout-max: 200ms, probe-interval: 400ms, probe-timeout: 100ms, replace-after: 3s, plan-patience: 10s, lazy-flush: 20ms, value-cache: 1500B, inflight-appends-max: 2, append-entries-max: 2}
network: {delay: 380us, jitter: 200us, tail: 1/256, tail-max: 3763ms, loss: 1/1948, reorder: 1/314, cut-noticed: 3430ms}
disk: 50us..500us
turn: 5us
clients: {rate: 400/s, keys: 3, deletes: 2, gets: 6, timeout: 200ms..4162ms}
duration: 6s
steps:
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 625291us
    scale: 4
  - at: 816020us
    cancel-plan:
  - at: 1036914us
    scale: 1
  - at: 1341749us
    scale: 8
  - at: 2063642us
    scale: 1
  - at: 3402644us
    scale: 8
  - at: 4102096us
    scale: 2
  - at: 5470530us
    scale: 4
  - at: 5799835us
    scale: 1
  - at: 6s
    cancel-plan:
  - on: map-commit-merge-appended
    nth: 2
    from: 2352789us
    delay: 546us
    crash: {node: coordinator, loses: everything, restart: 2758us}
  - on: map-commit-merge-appended
    nth: 3
    from: 1867135us
    crash: {node: it, loses: nothing, restart: 70ms, effects: 5}
  - on: map-commit-merge-appended
    from: 972106us
    delay: 1697us
    crash: {node: coordinator, restart: 2116us, effects: 6}
  - on: map-commit-merge-appended
    nth: 3
    from: 285409us
    crash: {node: it, loses: nothing, restart: 283us}
  - on: map-commit-merge-appended
    from: 5484469us
    delay: 2858us
    crash: {node: it, loses: nothing, restart: 758us, effects: 4}
