# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: store 166
about: |-
  A restarted replica that did not know the time yet returned a key 1.6 s after its end.
defaults: bare
nodes: 4
partitions: 2
replicas: 2
tuning: {heartbeat: 20ms, election-timeout-min: 100ms, election-timeout-max: 300ms, probe-interval: 400ms, probe-timeout: 100ms, replace-after: 3s, plan-patience: 2s, log-retain: 1B, log-min: 1kB, lazy-flush: 20ms, commit-delay-max: 4ms, thrifty-delay: 10ms, value-cache: 1MiB, inflight-appends-max: 64, append-entries-max: 2, history: 500B}
network: {delay: 87us, jitter: 200us, tail: 1/215, tail-max: 3436ms, loss: 1/1739, duplicate: 1/334, cut-noticed: 1599ms}
disk: 50us..20ms
turn: 5us
store: {workloads: [transactions, expiry, scans, watches, counters, locks], timeout: 200ms..3s}
late: [node3]
duration: 6s
steps:
  - at: 41002us
    crash: {node: any running, loses: nothing, restart: 4ms, effects: 3}
  - at: 125298us
    start-all:
  - at: 128788us
    pause: {node: master of 0, for: 920003us}
  - at: 173981us
    crash: {node: any running, restart: 30ms}
  - at: 183169us
    rumour: {from: any running, to: any running, about: any, says: suspect}
  - at: 244091us
    crash: {node: any running, loses: everything, restart: 7s, effects: 1}
  - at: 329663us
    heal:
  - at: 385242us
    heal:
  - at: 403259us
    crash: {node: any running, effects: 5}
  - at: 488669us
    disk: {node: any running, fault: full, for: 40ms}
  - at: 526884us
    crash: any running
  - at: 618215us
    start-all:
  - at: 686654us
    start-all:
  - at: 689719us
    rumour: {from: any running, to: any running, about: any stopped, says: left}
  - at: 726029us
    isolate: {node: master of 0, direction: out}
  - at: 741696us
    heal:
  - at: 766540us
    flap: {groups: [[node4, node1, node3], [node2]], every: 321ms, for: 3485ms}
  - at: 838804us
    pause: {node: master of 1, for: 469922us}
  - at: 863975us
    start-all:
  - at: 909296us
    start-all:
  - at: 921384us
    crash: {node: any running, loses: nothing, restart: 5s}
  - at: 1011338us
    crash: {node: any running, loses: everything, restart: 10ms}
  - at: 1064137us
    rumour: {from: any running, to: any running, about: coordinator, says: left}
  - at: 1145256us
    disk: {node: any running, fault: fsync-error}
  - at: 1157908us
    heal:
  - at: 1196900us
    half-open: {from: any running, to: any running, for: 20ms}
  - at: 1288134us
    link: {from: any, for: 30ms, delay: 6ms, bandwidth: 50kB/s}
  - at: 1313864us
    link: {from: any, for: 4s, delay: 143ms, bandwidth: 5kB/s}
  - at: 1395052us
    disk: {node: any running, fault: full, for: 20ms}
  - at: 1436696us
    isolate: {node: master of 0, direction: out}
  - at: 1522912us
    crash: {node: any running, restart: 400ms}
  - at: 1540031us
    rumour: {from: any running, to: any running, about: any stopped, says: dead}
  - at: 1563306us
    disk: {node: any running, fault: full, for: 50ms}
  - at: 1605255us
    isolate: {node: master of 0, direction: out}
  - at: 1691069us
    heal:
  - at: 1765330us
    link: {from: any, for: 3s, delay: 187ms, bandwidth: 50kB/s}
  - at: 1846109us
    disk: {node: any running, fault: fsync-error}
  - at: 1905783us
    heal:
  - at: 1933978us
    disk: {node: any running, fault: fsync-error}
  - at: 2011410us
    crash: {node: any running, loses: nothing}
  - at: 2091411us
    heal:
  - at: 2117382us
    crash: {node: any running, loses: everything, restart: 6ms}
  - at: 2186033us
    half-open: {from: any running, to: any running, for: 300ms}
  - at: 2220429us
    link: {from: any, for: 5s, delay: 217ms, bandwidth: 50kB/s}
  - at: 2309643us
    pause: {node: coordinator, for: 120908us}
  - at: 2357352us
    crash: {node: any running, loses: everything, restart: 20ms, effects: 1}
  - at: 2444341us
    crash: {node: any running, loses: nothing, restart: 60ms, effects: 2}
  - at: 2490942us
    start-all:
  - at: 2575127us
    heal:
  - at: 2642618us
    link: {from: any, for: 20ms, delay: 288ms, bandwidth: 5kB/s}
  - at: 2698923us
    disk: {node: any running, fault: full, for: 20ms}
  - at: 2723453us
    crash: {node: any running, restart: 1s}
  - at: 2767806us
    crash: {node: any running, effects: 6}
  - at: 2837032us
    rumour: {from: any running, to: any running, about: coordinator, says: dead}
  - at: 2933070us
    pause: {node: master of 0, for: 478929us}
  - at: 2943188us
    rumour: {from: any running, to: any running, about: any, says: alive}
  - at: 3004605us
    flap: {groups: [[node3], [node4, node2, node1]], every: 300ms, for: 2102ms}
  - at: 3086851us
    pause: {node: coordinator, for: 504249us}
  - at: 3097911us
    crash: {node: any running, loses: nothing}
  - at: 3178452us
    isolate: master of 1
  - at: 3180026us
    link: {from: any, for: 200ms, delay: 133ms, bandwidth: unlimited}
  - at: 3247853us
    start-all:
  - at: 3257776us
    rumour: {from: any running, to: any running, about: any stopped, says: left}
  - at: 3322029us
    crash: {node: any running, loses: nothing}
  - at: 3404616us
    rumour: {from: any running, to: any running, about: any running, says: left}
  - at: 3413702us
    heal:
  - at: 3446540us
    link: {from: any, for: 300ms, delay: 187ms, bandwidth: 5kB/s}
  - at: 3493584us
    crash: {node: any running, loses: nothing}
  - at: 3571679us
    crash: {node: any running, restart: 7s, effects: 2}
  - at: 3587093us
    disk: {node: any running, fault: full, for: 300ms}
  - at: 3632566us
    heal:
  - at: 3694295us
    isolate: {node: master of 1, direction: in}
  - at: 3726775us
    crash: {node: any running, loses: everything, restart: 30ms, effects: 2}
  - at: 3758858us
    rumour: {from: any running, to: any running, about: any running, says: left}
  - at: 3814551us
    isolate: master of 0
  - at: 3845866us
    heal:
  - at: 3886675us
    flap: {groups: [[node2, node3, node4], [node1]], every: 617ms, for: 1116ms}
  - at: 3976853us
    rumour: {from: any running, to: any running, about: any, says: left}
  - at: 3991393us
    start-all:
  - at: 4008980us
    flap: {groups: [[node1], [node2, node3, node4]], every: 155ms, for: 772ms}
  - at: 4100677us
    rumour: {from: any running, to: any running, about: any stopped, says: suspect}
  - at: 4112880us
    heal:
  - at: 4114205us
    rumour: {from: any running, to: any running, about: coordinator, says: alive}
  - at: 4115139us
    heal:
  - at: 4214467us
    crash: {node: any running, restart: 30ms}
  - at: 4259565us
    heal:
  - at: 4264724us
    start-all:
  - at: 4361610us
    crash: {node: any running, restart: 2s, effects: 3}
  - at: 4408520us
    flap: {groups: [[node3], [node1, node2, node4]], every: 799ms, for: 3709ms}
  - at: 4423863us
    heal:
  - at: 4519552us
    disk: {node: any running, fault: full, for: 40ms}
  - at: 4566242us
    crash: {node: any running, loses: nothing, restart: 4ms}
  - at: 4595307us
    rumour: {from: any running, to: any running, about: any, says: dead}
  - at: 4631036us
    start-all:
  - at: 4705843us
    crash: {node: any running, loses: everything, restart: 200ms}
  - at: 4762611us
    crash: {node: any running, loses: everything, effects: 4}
  - at: 4806141us
    flap: {groups: [[node1, node4], [node2, node3]], every: 424ms, for: 2026ms}
  - at: 4817978us
    crash: {node: any running, loses: nothing, restart: 300us, effects: 2}
  - at: 4871790us
    disk: {node: any running, fault: fsync-error-lands}
  - at: 4929442us
    rumour: {from: any running, to: any running, about: any, says: left}
  - at: 4937031us
    flap: {groups: [[node4], [node1, node2, node3]], every: 393ms, for: 3966ms}
  - at: 4999645us
    disk: {node: any running, fault: full, for: 10ms}
  - at: 5086699us
    start-all:
  - at: 5143150us
    isolate: {node: master of 0, direction: in}
  - at: 5189906us
    link: {from: any, for: 10ms, delay: 261ms, bandwidth: 5kB/s}
  - at: 5192551us
    rumour: {from: any running, to: any running, about: coordinator, says: left}
  - at: 5200521us
    disk: {node: any running, fault: fsync-error-lands}
  - at: 5261498us
    disk: {node: any running, fault: full, for: 100ms}
  - at: 5360312us
    heal:
  - at: 5384141us
    isolate: {node: master of 1, direction: in}
  - at: 5410186us
    start-all:
  - at: 5483613us
    link: {from: any, for: 2s, delay: 59ms, bandwidth: 5kB/s}
  - at: 5553431us
    crash: {node: any running, loses: nothing, restart: 6ms}
  - at: 5571460us
    rumour: {from: any running, to: any running, about: coordinator, says: left}
  - at: 5574382us
    heal:
  - at: 5598357us
    rumour: {from: any running, to: any running, about: any stopped, says: alive}
  - at: 5673413us
    crash: {node: any running, restart: 3ms, effects: 6}
  - at: 5718311us
    isolate: {node: master of 0, direction: in}
  - at: 5741082us
    start-all:
  - at: 5766162us
    crash: any running
  - at: 5792844us
    disk: {node: any running, fault: full, for: 10ms}
  - at: 5870617us
    heal:
  - at: 5949731us
    crash: {node: any running, effects: 4}
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 5289546us
    start: node3
  - at: 619818us
    scale: 8
  - at: 1097892us
    scale: 1
  - at: 1758726us
    scale: 8
  - at: 2826428us
    scale: 2
  - at: 4496060us
    scale: 8
  - at: 5943ms
    cancel-plan:
