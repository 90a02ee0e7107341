# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: scaling 4013
about: |-
  A snapshot cleared the place for its data while another one was still being written there.
defaults: bare
nodes: 4
partitions: 2
replicas: 3
tuning: {heartbeat: 20ms, election-timeout-min: 60ms, election-timeout-max: 180ms, probe-interval: 400ms, probe-timeout: 100ms, replace-after: 300s, plan-patience: 30s, log-retain: 1B, log-min: 1B, lazy-flush: 20ms, inflight-appends-max: 2, append-entries-max: 1}
network: {delay: 424us, jitter: 1ms, tail: 1/145, tail-max: 1926ms, reorder: 1/89, cut-noticed: 1883ms}
disk: 50us..200us
clients: {rate: 400/s, keys: 50, sets: 4, gets: 6, timeout: 200ms..1362ms}
duration: 10s
steps:
  - at: 120441us
    disk: {node: any running, fault: full, for: 3s}
  - at: 145412us
    reset: {from: any running, to: any running}
  - at: 941978us
    crash: {node: any running, restart: 7s, effects: 2}
  - at: 1370507us
    flap: {groups: [[node2, node4], [node1, node3]], every: 328ms, for: 3226ms}
  - at: 1597344us
    start: any stopped
  - at: 1845029us
    start: any stopped
  - at: 2236225us
    heal:
  - at: 2994432us
    disk: {node: any running, fault: full, for: 300ms}
  - at: 3931273us
    heal:
  - at: 4677217us
    disk: {node: any running, fault: full, for: 300ms}
  - at: 5340240us
    crash: {node: any running, loses: everything, effects: 5}
  - at: 6040415us
    pause: {node: any running, for: 37637us}
  - at: 6231290us
    pause: {node: any running, for: 434023us}
  - at: 6501661us
    pause: {node: any running, for: 151037us}
  - at: 6542400us
    crash: master of 1
  - at: 7172453us
    heal:
  - at: 7818970us
    start-all:
  - at: 8645479us
    start-all:
  - at: 8909224us
    crash: {node: master of 1, restart: 1ms}
  - at: 9744128us
    start-all:
  - on: won
    partition: 1
    from: 9372523us
    delay: 1924us
    isolate: {node: it, direction: in}
  - on: won
    partition: 0
    nth: 20
    from: 9267121us
    delay: 1518us
    isolate: {node: it, direction: out}
  - on: won
    from: 1563683us
    isolate: {node: it, direction: in}
  - on: won
    from: 4509824us
    isolate: {node: it, direction: in}
  - on: won
    partition: 1
    nth: 5
    from: 8643570us
    delay: 1617us
    isolate: {node: it, direction: out}
  - on: won
    from: 3385248us
    isolate: {node: it, direction: out}
  - on: won
    partition: 0
    nth: 2
    from: 9328388us
    isolate: {node: it, direction: in}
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
  - at: 702305us
    scale: 16
  - at: 3503359us
    scale: 1
  - at: 4595571us
    cancel-plan:
  - at: 5390493us
    scale: 8
  - at: 6380650us
    cancel-plan:
  - at: 5914808us
    scale: 1
  - at: 7360807us
    cancel-plan:
  - at: 7310705us
    scale: 8
  - on: absorb-appended
    nth: 5
    from: 6991916us
    isolate: it
  - on: map-commit-merge-appended
    nth: 3
    from: 7296302us
    crash: {node: coordinator, restart: 300us, effects: 6}
  - on: map-commit-merge-appended
    nth: 2
    from: 4389135us
    crash: {node: it, loses: everything, restart: 2644us, effects: 5}
  - on: absorb-appended
    nth: 3
    from: 2740219us
    crash: {node: it, loses: nothing, restart: 564us, effects: 5}
