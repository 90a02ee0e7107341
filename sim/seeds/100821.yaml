# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: seed 100821
about: |-
  Drawn by the nemesis.
defaults: bare
nodes: 5
tuning: {heartbeat: 50ms, election-timeout-min: 150ms, election-timeout-max: 300ms, probe-interval: 400ms, probe-timeout: 100ms, lazy-flush: 20ms, inflight-appends-max: 1, append-entries-max: 1}
network: {delay: 414us, jitter: 1ms, tail: 1/194, tail-max: 3171ms, drop: 1/703, duplicate: 1/112, bandwidth: 119kB/s, cut-noticed: 2119ms}
disk: 50us..20ms
turn: 1ms
clocks: {node1: {offset: 1672209us, drift: 429ppm}, node2: {offset: 3004769us, drift: 75ppm}, node3: {offset: 6250190us, drift: 185ppm}, node4: {offset: 2104288us, drift: 125ppm}, node5: {offset: 5322563us, drift: 383ppm}}
clients: {rate: 100/s, keys: 50, sets: 4, deletes: 0, gets: 6, timeout: 200ms..1328ms, retries: 2}
late: [node2]
duration: 5s
steps:
  - at: 6352us
    heal:
  - at: 20549us
    heal:
  - at: 77332us
    disk: {node: any running, fault: slow, for: 200ms, factor: 10}
  - at: 161986us
    crash: {node: any running, restart: 8s}
  - at: 230223us
    heal:
  - at: 280108us
    crash: any running
  - at: 306869us
    start-all:
  - at: 360253us
    heal:
  - at: 382713us
    start-all:
  - at: 448983us
    crash: {node: any running, restart: 300ms}
  - at: 524153us
    crash: {node: any running, loses: everything, restart: 1s}
  - at: 558358us
    crash: any running
  - at: 566876us
    crash: {node: any running, loses: everything, restart: 60ms}
  - at: 660184us
    start-all:
  - at: 712804us
    link: {from: any, for: 5s, delay: 260ms, bandwidth: unlimited}
  - at: 736845us
    crash: {node: any running, restart: 4s}
  - at: 737594us
    bridge: any
  - at: 820664us
    start-all:
  - at: 824699us
    crash: {node: any running, loses: everything, restart: 7s}
  - at: 845526us
    crash: {node: any running, restart: 50ms}
  - at: 906811us
    heal:
  - at: 948066us
    heal:
  - at: 977308us
    flap: {groups: [[node1], [node5, node4, node3, node2]], every: 158ms, for: 1597ms}
  - at: 1054839us
    start-all:
  - at: 1092122us
    flap: {groups: [[node5, node2, node3], [node4, node1]], every: 187ms, for: 826ms}
  - at: 1172969us
    clock-jump: {node: any running, by: 643ms}
  - at: 1195704us
    heal:
  - at: 1288655us
    heal:
  - at: 1306614us
    start-all:
  - at: 1392148us
    start-all:
  - at: 1488945us
    heal:
  - at: 1547516us
    start-all:
  - at: 1621613us
    start-all:
  - at: 1679709us
    start-all:
  - at: 1707343us
    disk: {node: any running, fault: slow, for: 3s, factor: 1000}
  - at: 1805692us
    start-all:
  - at: 1878588us
    isolate: master of 0
  - at: 1930285us
    crash: {node: any running, restart: 90ms}
  - at: 1989589us
    heal:
  - at: 2000601us
    flap: {groups: [[node2, node3, node4, node5], [node1]], every: 702ms, for: 296ms}
  - at: 2078428us
    bridge: any
  - at: 2161187us
    heal:
  - at: 2243932us
    flap: {groups: [[node3, node5, node2], [node1, node4]], every: 604ms, for: 222ms}
  - at: 2254420us
    chain:
  - at: 2261852us
    crash: {node: any running, loses: nothing}
  - at: 2344024us
    start-all:
  - at: 2360019us
    link: {from: any, for: 30ms, delay: 56ms, bandwidth: 50kB/s}
  - at: 2390255us
    start-all:
  - at: 2463718us
    clock-jump: {node: any running, by: 1754ms}
  - at: 2497663us
    isolate: master of 0
  - at: 2567457us
    heal:
  - at: 2638564us
    flap: {groups: [[node4, node2, node5], [node1, node3]], every: 306ms, for: 2092ms}
  - at: 2684291us
    link: {from: any, for: 20ms, delay: 21ms, bandwidth: 50kB/s}
  - at: 2769311us
    bridge: any
  - at: 2857926us
    clock-jump: {node: any running, by: 496ms}
  - at: 2890796us
    start-all:
  - at: 2951711us
    bridge: any
  - at: 2998316us
    start-all:
  - at: 3001552us
    heal:
  - at: 3013929us
    crash: {node: any running, loses: everything, restart: 500us}
  - at: 3081282us
    isolate: master of 0
  - at: 3136651us
    link: {from: any, for: 3s, delay: 287ms, bandwidth: unlimited}
  - at: 3206082us
    crash: {node: any running, restart: 300us}
  - at: 3278431us
    heal:
  - at: 3313886us
    start-all:
  - at: 3325734us
    clock-jump: {node: any running, by: 2239ms}
  - at: 3400080us
    crash: any running
  - at: 3484295us
    clock-jump: {node: any running, by: 546ms}
  - at: 3500710us
    start-all:
  - at: 3598279us
    crash: {node: any running, loses: nothing, restart: 900us}
  - at: 3662275us
    start-all:
  - at: 3740900us
    start-all:
  - at: 3816468us
    disk: {node: any running, fault: slow, for: 30ms, factor: 1000}
  - at: 3883016us
    bridge: any
  - at: 3918797us
    crash: {node: any running, loses: nothing, restart: 900ms}
  - at: 3984521us
    flap: {groups: [[node4, node5, node3, node2], [node1]], every: 478ms, for: 116ms}
  - at: 4017960us
    chain:
  - at: 4022318us
    crash: {node: any running, restart: 700us}
  - at: 4078843us
    isolate: {node: master of 0, direction: out}
  - at: 4119237us
    bridge: any
  - at: 4196169us
    chain:
  - at: 4220713us
    start-all:
  - at: 4278040us
    crash: {node: any running, restart: 80ms}
  - at: 4348868us
    heal:
  - at: 4425975us
    heal:
  - at: 4464093us
    crash: {node: any running, restart: 900us}
  - at: 4473212us
    heal:
  - at: 4551888us
    start-all:
  - at: 4636151us
    crash: {node: any running, loses: nothing, restart: 40ms}
  - at: 4713755us
    bridge: any
  - at: 4800353us
    start-all:
  - at: 4880687us
    link: {from: any, for: 20ms, delay: 145ms, bandwidth: unlimited}
  - at: 4938953us
    bridge: any
  - on: won
    partition: 0
    from: 404013us
    delay: 377us
    pause: {node: it, for: 650911us}
  - on: installed
    partition: 0
    nth: 20
    from: 1787006us
    crash: {node: it, loses: everything, restart: 357us}
  - on: installing
    partition: 0
    nth: 2
    from: 3893054us
    crash: {node: it, restart: 4ms}
  - on: won
    partition: 0
    from: 3993271us
    pause: {node: it, for: 853210us}
  - on: installing
    from: 660354us
    crash: {node: it, restart: 642us, effects: 1}
  - on: won
    nth: 2
    from: 2852133us
    pause: {node: it, for: 327291us}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 3628078us
    start: node2
