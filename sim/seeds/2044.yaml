# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: scaling 2044
about: |-
  A member was lost before a split had taken place, and its replicas could not be moved to their desired placement.
defaults: bare
partitions: 8
replicas: 2
tuning: {heartbeat: 20ms, election-timeout-min: 100ms, election-timeout-max: 200ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 300ms, plan-patience: 30s, lazy-flush: 200ms, inflight-appends-max: 1, append-entries-max: 64}
network: {delay: 342us, jitter: 200us, tail-max: 2744ms, cut-noticed: 3397ms}
disk: 50us..500us
slowness: {node3: 5}
clients: {rate: 200/s, keys: 3, sets: 3, deletes: 0, gets: 5, timeout: 200ms..818ms}
duration: 8s
steps:
  - at: 587707us
    pause: {node: master of 3, for: 144477us}
  - at: 1068919us
    cut: [[node2], [node1, node3]]
  - at: 2617751us
    cut: [[node2, node1], [node3]]
  - at: 2983124us
    heal:
  - at: 3644031us
    heal:
  - at: 5261216us
    pause: {node: master of 5, for: 547761us}
  - at: 7258487us
    start-all:
  - at: 7274926us
    cut: [[node3], [node2, node1]]
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 6s
    start-all:
  - at: 6500ms
    heal:
  - at: 728817us
    scale: 1
  - at: 1637886us
    scale: 8
  - at: 2579091us
    cancel-plan:
  - at: 3004799us
    scale: 1
  - at: 5614879us
    scale: 4
  - at: 7704081us
    scale: 2
  - on: seal-committed
    nth: 5
    from: 3050902us
    delay: 666us
    pause: {node: it, for: 400ms}
  - on: map-commit-merge-committed
    from: 6527964us
    crash-all: {restart: 156ms}
  - on: absorb-appended
    from: 1782269us
    delay: 2931us
    disk: {node: it, fault: stall, for: 5s}
  - on: absorb-appended
    nth: 5
    from: 610042us
    crash: {node: it, restart: 400us}
  - on: absorb-appended
    nth: 3
    from: 170862us
    isolate: {node: coordinator, direction: out}
  - on: absorb-appended
    nth: 3
    from: 7013592us
    delay: 734us
    isolate: {node: coordinator, direction: out}
  - on: absorb-appended
    from: 1933138us
    delay: 412us
    crash: {node: it, loses: everything, restart: 6ms, effects: 5}
