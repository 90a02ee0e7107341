# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: seed 59
about: |-
  Drawn by the nemesis.
defaults: bare
nodes: 5
partitions: 4
tuning: {heartbeat: 20ms, election-timeout-min: 200ms, election-timeout-max: 400ms, probe-interval: 400ms, probe-timeout: 100ms, lazy-flush: 0s, inflight-appends-max: 2, append-entries-max: 1}
network: {delay: 198us, jitter: 200us, tail-max: 1944ms, duplicate: 1/95, reorder: 1/275, cut-noticed: 4933ms}
disk: 50us..500us
turn: 500us
clients: {rate: 200/s, keys: 50, sets: 2, deletes: 2, gets: 3, timeout: 200ms..3384ms, retries: 1}
late: [node4]
duration: 10s
steps:
  - at: 90209us
    cut: [[node4, node2], [node5, node1, node3]]
  - at: 1530132us
    cut-one-way: {from: [node1], to: [node5, node3, node4, node2]}
  - at: 2084925us
    heal:
  - at: 3658310us
    heal:
  - at: 6046762us
    flap: {groups: [[node5], [node3, node1, node2, node4]], every: 288ms, for: 754ms}
  - at: 8411495us
    cut: [[node4, node2, node1, node5], [node3]]
  - at: 9412949us
    cut-one-way: {from: [node5], to: [node3, node4, node2, node1]}
  - on: write-succeeded
    partition: 2
    nth: 5
    from: 3696768us
    crash: {node: it, loses: nothing, restart: 4s, effects: 5}
  - on: won
    partition: 0
    from: 2129934us
    crash: {node: it, loses: nothing, restart: 9ms, effects: 2}
  - on: installing
    from: 2579489us
    delay: 2359us
    crash: {node: master of 3, restart: 2126us}
  - on: committed
    from: 1967356us
    crash: {node: it, restart: 800us, effects: 1}
  - on: installing
    from: 4292184us
    delay: 2539us
    crash: {node: coordinator, loses: everything, restart: 400us}
  - on: installing
    partition: 1
    nth: 5
    from: 8616708us
    delay: 2640us
    crash: {node: master of 0, loses: everything, restart: 60ms, effects: 2}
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
  - at: 8s
    start-all:
  - at: 8500ms
    heal:
