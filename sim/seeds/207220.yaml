# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: seed 207220
about: |-
  Drawn by the nemesis.
defaults: bare
partitions: 4
tuning: {heartbeat: 50ms, election-timeout-min: 150ms, election-timeout-max: 300ms, probe-interval: 1s, probe-timeout: 500ms, lazy-flush: 0s, inflight-appends-max: 2, append-entries-max: 64}
network: {delay: 184us, jitter: 5ms, tail: 1/221, tail-max: 3485ms, loss: 1/320, duplicate: 1/326, cut-noticed: 3147ms}
disk: 50us..20ms
clients: {rate: 400/s, keys: 12, sets: 4, deletes: 0, gets: 6, timeout: 200ms..512ms}
duration: 5s
steps:
  - at: 24345us
    heal:
  - at: 102254us
    crash-all: {restart: 134ms}
  - at: 167932us
    heal:
  - at: 177426us
    start-all:
  - at: 255428us
    isolate: {node: master of 2, direction: out}
  - at: 284816us
    heal:
  - at: 318571us
    disk: {node: any running, fault: stall, for: 50ms}
  - at: 394620us
    isolate: {node: master of 0, direction: in}
  - at: 419507us
    crash: {node: any running, loses: everything, restart: 70ms}
  - at: 492316us
    isolate: master of 1
  - at: 571926us
    heal:
  - at: 652392us
    slow: {node: any running, factor: 20, for: 100ms}
  - at: 666586us
    link: {from: any, to: any, for: 200ms, loss: 1/26, drop: 1/9}
  - at: 687929us
    garble: {from: any running, to: any running, channel: membership}
  - at: 783490us
    crash: master of 0
  - at: 798046us
    start-all:
  - at: 883071us
    crash: {node: any running, loses: everything}
  - at: 980449us
    crash: any running
  - at: 1025434us
    stop: any running
  - at: 1054152us
    disk: {node: any running, fault: stall, for: 1s}
  - at: 1077342us
    slow: {node: any running, factor: 20, for: 20ms}
  - at: 1112054us
    crash: {node: any running, loses: everything, restart: 900ms}
  - at: 1141226us
    star: any
  - at: 1159473us
    star: any
  - at: 1251385us
    crash: {node: any running, restart: 800ms}
  - at: 1256651us
    start-all:
  - at: 1277797us
    start-all:
  - at: 1298889us
    heal:
  - at: 1326323us
    crash: {node: master of 2, loses: everything, restart: 9s}
  - at: 1397956us
    chain:
  - at: 1473355us
    start-all:
  - at: 1485152us
    crash: {node: any running, restart: 400ms}
  - at: 1516961us
    slow: {node: any running, factor: 20, for: 100ms}
  - at: 1553932us
    heal:
  - at: 1620851us
    start-all:
  - at: 1703888us
    disk: {node: any running, fault: slow, for: 2s, factor: 100}
  - at: 1771325us
    heal:
  - at: 1845570us
    garble: {from: any running, to: any running, channel: membership}
  - at: 1883144us
    start-all:
  - at: 1960589us
    crash: {node: any running, restart: 600us}
  - at: 1982472us
    isolate: {node: coordinator, direction: in}
  - at: 2024399us
    heal:
  - at: 2054758us
    crash: master of 2
  - at: 2117028us
    disk: {node: any running, fault: stall, for: 4s}
  - at: 2126972us
    disk: {node: any running, fault: stall, for: 400ms}
  - at: 2127314us
    heal:
  - at: 2192589us
    heal:
  - at: 2273161us
    heal:
  - at: 2357423us
    crash: {node: any running, loses: everything, restart: 3s}
  - at: 2434197us
    start-all:
  - at: 2457134us
    disk: {node: any running, fault: stall, for: 500ms}
  - at: 2488533us
    heal:
  - at: 2509818us
    heal:
  - at: 2530259us
    start-all:
  - at: 2537254us
    chain:
  - at: 2619323us
    start-all:
  - at: 2621860us
    heal:
  - at: 2650714us
    garble: {from: any running, to: any running, channel: cluster}
  - at: 2666290us
    crash: {node: any running, loses: nothing}
  - at: 2725163us
    disk: {node: any running, fault: stall, for: 30ms}
  - at: 2757175us
    chain:
  - at: 2825873us
    bridge: any
  - at: 2870947us
    heal:
  - at: 2911888us
    crash-all: {restart: 397ms}
  - at: 2984060us
    crash: {node: master of 0, loses: everything}
  - at: 3082532us
    bridge: any
  - at: 3147950us
    isolate: master of 3
  - at: 3229337us
    star: any
  - at: 3259895us
    start-all:
  - at: 3309435us
    crash-all: {restart: 135ms}
  - at: 3365206us
    start-all:
  - at: 3440131us
    crash: {node: any running, restart: 4s}
  - at: 3451518us
    heal:
  - at: 3544620us
    start-all:
  - at: 3574869us
    garble: {from: any running, to: any running, channel: membership}
  - at: 3612752us
    disk: {node: any running, fault: slow, for: 500ms, factor: 100}
  - at: 3673043us
    disk: {node: any running, fault: stall, for: 400ms}
  - at: 3675521us
    isolate: {node: master of 3, direction: out}
  - at: 3700357us
    crash: {node: any running, restart: 100us}
  - at: 3752997us
    disk: {node: any running, fault: slow, for: 5s, factor: 1000}
  - at: 3811597us
    star: any
  - at: 3840233us
    slow: {node: any running, factor: 100, for: 2s}
  - at: 3910587us
    chain:
  - at: 3956020us
    isolate: master of 1
  - at: 4010089us
    star: any
  - at: 4060377us
    disk: {node: any running, fault: stall, for: 100ms}
  - at: 4152318us
    garble: {from: any running, to: any running, channel: membership}
  - at: 4179568us
    crash: {node: any running, restart: 8ms}
  - at: 4189065us
    start-all:
  - at: 4243235us
    heal:
  - at: 4286320us
    chain:
  - at: 4351787us
    garble: {from: any running, to: any running, channel: membership}
  - at: 4360568us
    bridge: any
  - at: 4399962us
    isolate: master of 0
  - at: 4419287us
    heal:
  - at: 4455131us
    heal:
  - at: 4471357us
    crash: {node: any running, loses: nothing}
  - at: 4490025us
    crash: {node: any running, restart: 3s}
  - at: 4517911us
    isolate: {node: master of 1, direction: out}
  - at: 4600716us
    link: {from: any, to: any, for: 400ms, loss: 1/44, drop: 1/5}
  - at: 4601503us
    disk: {node: any running, fault: slow, for: 100ms, factor: 100}
  - at: 4629067us
    crash-all: {restart: 156ms}
  - at: 4710458us
    star: any
  - at: 4756073us
    chain:
  - at: 4838642us
    crash: any running
  - at: 4888804us
    star: any
  - at: 4939984us
    chain:
  - at: 4964221us
    heal:
  - on: appended
    nth: 2
    from: 4691801us
    delay: 2634us
    crash: {node: it, loses: everything, restart: 2286us, effects: 1}
  - on: appended
    nth: 20
    from: 4534501us
    crash: {node: it, restart: 5s, effects: 1}
  - on: appended
    nth: 5
    from: 2411364us
    delay: 510us
    crash: {node: it, restart: 1576us}
  - on: appended
    partition: 0
    from: 2868960us
    crash: {node: it, restart: 2120us}
  - on: appended
    partition: 0
    nth: 20
    from: 551152us
    crash: {node: it, restart: 2989us}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
