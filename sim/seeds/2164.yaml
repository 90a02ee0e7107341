# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: damage 2164
about: |-
  Records are damaged on every node.
defaults: bare
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, lazy-flush: 200ms, write-back-bytes-per-ms: 30, commit-delay-max: 50ms, thrifty-delay: 0s, value-cache: 0B, inflight-appends-max: 1, append-entries-max: 1, uncommitted-bytes-max: 5000, unrouted-bytes-max: 100, snapshot-installs-max: 1, scrub-interval: 5500ms, scrub-rate: 268435456, turn-read-bytes-max: 30}
disk: 50us..2ms
segments: {bytes: 32768, checkpoint-bytes: 1024, young: 2, tick: 500ms, padded: 1/1}
turn: 100us
duration: 4s
steps:
  - at: 46964us
    flap: {groups: [[node2, node1], [node3]], every: 434ms, for: 695ms}
  - at: 84987us
    crash: {node: any running, loses: nothing, restart: 5ms}
  - at: 145625us
    crash: {node: coordinator, loses: nothing}
  - at: 201078us
    crash: {node: master of 0, loses: everything, restart: 80ms}
  - at: 289353us
    clock-drift: {node: any, drift: 49279ppm}
  - at: 313212us
    crash: {node: any running, loses: everything, restart: 60ms, effects: 3}
  - at: 337589us
    clock-jump: {node: any running, by: 3110ms}
  - at: 376265us
    clock-drift: {node: any, drift: -93803ppm}
  - at: 446560us
    disk: {node: any running, fault: slow, for: 500ms, factor: 100}
  - at: 513652us
    pause: {node: master of 0, for: 1508292us}
  - at: 603023us
    crash: {node: any running, restart: 7s}
  - at: 678603us
    pause: {node: any running, for: 1426397us}
  - at: 714508us
    flap: {groups: [[node2], [node3, node1]], every: 355ms, for: 1496ms}
  - at: 732889us
    crash: {node: any running, loses: nothing, restart: 7ms, effects: 5}
  - at: 758271us
    start-all:
  - at: 808572us
    heal:
  - at: 880972us
    heal:
  - at: 883670us
    crash: master of 0
  - at: 906392us
    crash: {node: any running, loses: nothing, restart: 1ms}
  - at: 920706us
    clock-jump: {node: any running, by: 1882ms}
  - at: 1018659us
    start-all:
  - at: 1027863us
    crash: {node: any running, loses: everything, restart: 400ms}
  - at: 1029031us
    cut: [[node2], [node1, node3]]
  - at: 1047710us
    crash: {node: any running, effects: 6}
  - at: 1139526us
    pause: {node: any running, for: 2236431us}
  - at: 1192372us
    heal:
  - at: 1239904us
    start-all:
  - at: 1324338us
    disk: {node: any running, fault: slow, for: 50ms, factor: 10}
  - at: 1331107us
    disk: {node: any running, fault: slow, for: 4s, factor: 100}
  - at: 1380859us
    crash: {node: any running, loses: everything}
  - at: 1473078us
    crash: {node: any running, restart: 7ms, effects: 4}
  - at: 1497013us
    start-all:
  - at: 1500957us
    cut: [[node1], [node2, node3]]
  - at: 1541480us
    crash: {node: any running, loses: everything, restart: 200ms}
  - at: 1629310us
    flap: {groups: [[node1], [node2, node3]], every: 655ms, for: 3352ms}
  - at: 1644721us
    crash: {node: any running, loses: nothing, restart: 200us}
  - at: 1653889us
    heal:
  - at: 1727573us
    crash: {node: any running, loses: nothing, restart: 8s}
  - at: 1805322us
    heal:
  - at: 1878906us
    pause: {node: master of 0, for: 4627439us}
  - at: 1924054us
    crash: any running
  - at: 2016130us
    heal:
  - at: 2057677us
    disk: {node: any running, fault: slow, for: 20ms, factor: 10}
  - at: 2069097us
    pause: {node: any running, for: 3144335us}
  - at: 2100325us
    crash: {node: any running, restart: 200us}
  - at: 2171524us
    crash: {node: any running, loses: everything, restart: 300ms}
  - at: 2241167us
    start-all:
  - at: 2277425us
    disk: {node: any running, fault: stall, for: 3s}
  - at: 2341020us
    crash: {node: any running, restart: 90ms, effects: 4}
  - at: 2386916us
    start-all:
  - at: 2478522us
    disk: {node: any running, fault: slow, for: 100ms, factor: 100}
  - at: 2535947us
    crash: {node: master of 0, loses: nothing, restart: 500us}
  - at: 2608893us
    cut: [[node1], [node2, node3]]
  - at: 2692048us
    clock-jump: {node: any running, by: 4450ms}
  - at: 2713258us
    disk: {node: any running, fault: slow, for: 2s, factor: 1000}
  - at: 2763796us
    crash: {node: any running, loses: nothing, restart: 100ms, effects: 6}
  - at: 2771631us
    crash: {node: master of 0, loses: nothing, restart: 200ms}
  - at: 2773154us
    cut: [[node1], [node3, node2]]
  - at: 2792511us
    crash: {node: any running, restart: 9ms, effects: 4}
  - at: 2887238us
    crash: {node: any running, loses: everything}
  - at: 2947739us
    crash: {node: any running, effects: 4}
  - at: 2992461us
    cut: [[node2, node3], [node1]]
  - at: 3044018us
    clock-drift: {node: any, drift: -23091ppm}
  - at: 3089400us
    start-all:
  - at: 3149254us
    crash: master of 0
  - at: 3188893us
    cut: [[node2, node1], [node3]]
  - at: 3282997us
    heal:
  - at: 3375164us
    crash: {node: any running, restart: 600us}
  - at: 3446867us
    crash: {node: any running, effects: 5}
  - at: 3459634us
    start-all:
  - at: 3542916us
    heal:
  - at: 3547025us
    disk: {node: any running, fault: stall, for: 4s}
  - at: 3615677us
    crash: {node: master of 0, loses: nothing}
  - at: 3615828us
    crash: {node: any running, restart: 9ms}
  - at: 3692516us
    crash: {node: master of 0, restart: 700ms}
  - at: 3753246us
    crash: {node: any running, loses: nothing, restart: 90ms, effects: 5}
  - at: 3849971us
    crash: {node: any running, loses: everything, restart: 30ms, effects: 4}
  - at: 3869379us
    crash: {node: any running, loses: nothing, restart: 400ms, effects: 4}
  - at: 3930509us
    disk: {node: any running, fault: stall, for: 1s}
  - on: won
    partition: 0
    nth: 5
    from: 3957285us
    crash: {node: it, loses: nothing, restart: 500us}
  - on: won
    partition: 0
    from: 1968150us
    delay: 1460us
    crash: {node: it, loses: nothing, restart: 1626us, effects: 6}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 2106290us
    forget-flows: {from: any running, to: any running}
  - at: 1834597us
    forget-flows: {from: any running, to: any running}
  - at: 0s
    cold-keys: 12
  - at: 2696052us
    damage: {node: any, kind: cut-segment}
  - at: 3319608us
    damage: {node: any, kind: record-bit}
  - at: 3010968us
    damage: {node: any, kind: record-bit}
  - at: 3970497us
    damage: {node: any, kind: cut-segment}
  - at: 1968591us
    damage: {node: any, kind: missing-segment}
  - at: 3492513us
    damage: {node: any, kind: missing-segment}
  - at: 3450956us
    damage: {node: any, kind: value-zeros}
  - at: 2227410us
    damage: {node: any, kind: value-zeros}
  - at: 3401637us
    damage: {node: any, kind: cut-segment}
  - at: 3769394us
    damage: {node: any, kind: cut-segment}
  - at: 3483732us
    damage: {node: any, kind: record-bit}
  - at: 1790918us
    damage: {node: any, kind: record-bit}
  - at: 1523543us
    damage: {node: any, kind: older-value}
  - at: 2711985us
    damage: {node: any, kind: older-value}
  - at: 1575377us
    damage: {node: any, kind: older-value}
