# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: seed 1007
about: |-
  Drawn by the nemesis.
defaults: bare
nodes: 4
tuning: {heartbeat: 20ms, election-timeout-min: 100ms, election-timeout-max: 200ms, probe-interval: 1s, probe-timeout: 500ms, log-retain: 1B, log-min: 300B, lazy-flush: 0s, inflight-appends-max: 64, append-entries-max: 1}
network: {delay: 258us, jitter: 1ms, tail: 1/299, tail-max: 1462ms, drop: 1/417, duplicate: 1/279, cut-noticed: 3739ms}
disk: 50us..500us
turn: 100us
clients: {rate: 200/s, keys: 50, deletes: 0, gets: 6, timeout: 200ms..4832ms, retries: 1}
duration: 8s
steps:
  - at: 38006us
    link: {from: any, for: 500ms, delay: 188ms, bandwidth: unlimited}
  - at: 55362us
    heal:
  - at: 77683us
    disk: {node: any running, fault: stall, for: 200ms}
  - at: 172972us
    heal:
  - at: 251634us
    disk: {node: any running, fault: stall, for: 10ms}
  - at: 278940us
    crash: {node: coordinator, restart: 50ms}
  - at: 284236us
    reset: {from: any running, to: any running}
  - at: 373493us
    heal:
  - at: 374311us
    reset: {from: any running, to: any running}
  - at: 432393us
    heal:
  - at: 522101us
    link: {from: any, for: 400ms, delay: 97ms, bandwidth: 5kB/s}
  - at: 574751us
    stop: any running
  - at: 658058us
    heal:
  - at: 756542us
    stop: any running
  - at: 835612us
    disk: {node: any running, fault: stall, for: 40ms}
  - at: 909410us
    heal:
  - at: 1004037us
    start-all:
  - at: 1040551us
    start-all:
  - at: 1125219us
    heal:
  - at: 1157252us
    disk: {node: any running, fault: stall, for: 30ms}
  - at: 1201942us
    heal:
  - at: 1250941us
    reset: {from: any running, to: any running}
  - at: 1315790us
    heal:
  - at: 1344710us
    heal:
  - at: 1382080us
    reset: {from: any running, to: any running}
  - at: 1393033us
    heal:
  - at: 1448736us
    link: {from: any, for: 4s, delay: 164ms, bandwidth: 5kB/s}
  - at: 1451950us
    disk: {node: any running, fault: stall, for: 40ms}
  - at: 1549038us
    heal:
  - at: 1595928us
    heal:
  - at: 1688449us
    stop: any running
  - at: 1710928us
    heal:
  - at: 1796773us
    crash: {node: master of 0, restart: 700ms}
  - at: 1802090us
    start-all:
  - at: 1808956us
    heal:
  - at: 1905193us
    pause: {node: master of 0, for: 778564us}
  - at: 1952996us
    heal:
  - at: 2022546us
    heal:
  - at: 2072881us
    heal:
  - at: 2140169us
    reset: {from: any running, to: any running}
  - at: 2229439us
    reset: {from: any running, to: any running}
  - at: 2298106us
    heal:
  - at: 2358806us
    link: {from: any, for: 4s, delay: 28ms, bandwidth: 50kB/s}
  - at: 2405500us
    heal:
  - at: 2416890us
    crash: master of 0
  - at: 2424630us
    heal:
  - at: 2497947us
    start-all:
  - at: 2589329us
    link: {from: any, for: 10ms, delay: 279ms, bandwidth: 50kB/s}
  - at: 2597790us
    heal:
  - at: 2676655us
    stop: any running
  - at: 2755198us
    start-all:
  - at: 2846611us
    link: {from: any, for: 1s, delay: 157ms, bandwidth: unlimited}
  - at: 2858461us
    heal:
  - at: 2940271us
    crash: {node: master of 0, loses: nothing, restart: 8ms}
  - at: 3037941us
    heal:
  - at: 3043922us
    start-all:
  - at: 3068714us
    heal:
  - at: 3079646us
    pause: {node: master of 0, for: 357298us}
  - at: 3082741us
    heal:
  - at: 3160044us
    start-all:
  - at: 3191354us
    heal:
  - at: 3191660us
    heal:
  - at: 3236128us
    start-all:
  - at: 3310274us
    heal:
  - at: 3378355us
    link: {from: any, for: 50ms, delay: 58ms, bandwidth: 50kB/s}
  - at: 3456157us
    heal:
  - at: 3457186us
    heal:
  - at: 3473167us
    start-all:
  - at: 3507492us
    link: {from: any, for: 200ms, delay: 110ms, bandwidth: 50kB/s}
  - at: 3511440us
    pause: {node: master of 0, for: 145435us}
  - at: 3526542us
    stop: any running
  - at: 3614368us
    crash: {node: master of 0, loses: nothing, restart: 40ms}
  - at: 3673132us
    crash: {node: master of 0, restart: 3s}
  - at: 3697252us
    stop: any running
  - at: 3753579us
    stop: any running
  - at: 3839160us
    heal:
  - at: 3870878us
    heal:
  - at: 3964841us
    start-all:
  - at: 3977855us
    start-all:
  - at: 4003852us
    heal:
  - at: 4058843us
    start-all:
  - at: 4113296us
    pause: {node: master of 0, for: 354435us}
  - at: 4131431us
    start-all:
  - at: 4192218us
    heal:
  - at: 4254660us
    link: {from: any, for: 3s, delay: 289ms, bandwidth: 50kB/s}
  - at: 4265094us
    start-all:
  - at: 4319356us
    crash: coordinator
  - at: 4332860us
    reset: {from: any running, to: any running}
  - at: 4364977us
    start-all:
  - at: 4402920us
    start-all:
  - at: 4438295us
    start-all:
  - at: 4483742us
    crash: {node: master of 0, restart: 800ms}
  - at: 4507728us
    heal:
  - at: 4511028us
    start-all:
  - at: 4567573us
    start-all:
  - at: 4637569us
    heal:
  - at: 4644548us
    heal:
  - at: 4731177us
    heal:
  - at: 4755346us
    stop: any running
  - at: 4817338us
    heal:
  - at: 4914493us
    heal:
  - at: 4970398us
    heal:
  - at: 4981116us
    stop: any running
  - at: 5003723us
    start-all:
  - at: 5047910us
    link: {from: any, for: 100ms, delay: 155ms, bandwidth: 5kB/s}
  - at: 5123567us
    heal:
  - at: 5211833us
    start-all:
  - at: 5244528us
    start-all:
  - at: 5267029us
    start-all:
  - at: 5328971us
    heal:
  - at: 5420078us
    heal:
  - at: 5442734us
    start-all:
  - at: 5460852us
    link: {from: any, for: 400ms, delay: 125ms, bandwidth: 50kB/s}
  - at: 5467746us
    heal:
  - at: 5492418us
    heal:
  - at: 5540233us
    crash: master of 0
  - at: 5625588us
    crash: {node: master of 0, restart: 9ms}
  - at: 5691882us
    heal:
  - at: 5722214us
    stop: any running
  - at: 5730065us
    heal:
  - at: 5789828us
    heal:
  - at: 5834659us
    pause: {node: master of 0, for: 615182us}
  - at: 5875402us
    start-all:
  - at: 5908149us
    heal:
  - at: 5967843us
    heal:
  - at: 5979654us
    heal:
  - at: 6029616us
    heal:
  - at: 6032305us
    link: {from: any, for: 500ms, delay: 87ms, bandwidth: 50kB/s}
  - at: 6042917us
    pause: {node: master of 0, for: 174338us}
  - at: 6115691us
    heal:
  - at: 6181720us
    start-all:
  - at: 6207777us
    stop: any running
  - at: 6233098us
    link: {from: any, for: 20ms, delay: 21ms, bandwidth: 5kB/s}
  - at: 6259683us
    start-all:
  - at: 6279274us
    heal:
  - at: 6294727us
    heal:
  - at: 6317598us
    start-all:
  - at: 6378753us
    heal:
  - at: 6421348us
    heal:
  - at: 6491456us
    heal:
  - at: 6526004us
    heal:
  - at: 6552697us
    pause: {node: master of 0, for: 36055us}
  - at: 6601075us
    reset: {from: any running, to: any running}
  - at: 6680386us
    reset: {from: any running, to: any running}
  - at: 6760608us
    heal:
  - at: 6785734us
    heal:
  - at: 6799986us
    heal:
  - at: 6855988us
    heal:
  - at: 6867675us
    heal:
  - at: 6949930us
    heal:
  - at: 6961391us
    start-all:
  - at: 7036447us
    pause: {node: master of 0, for: 352405us}
  - at: 7061168us
    heal:
  - at: 7128675us
    heal:
  - at: 7138730us
    pause: {node: master of 0, for: 22142us}
  - at: 7149799us
    crash: {node: master of 0, loses: everything, restart: 2s}
  - at: 7224752us
    link: {from: any, for: 10ms, delay: 210ms, bandwidth: 50kB/s}
  - at: 7271645us
    link: {from: any, for: 10ms, delay: 245ms, bandwidth: 50kB/s}
  - at: 7338063us
    crash: {node: master of 0, restart: 700us}
  - at: 7408656us
    heal:
  - at: 7433415us
    start-all:
  - at: 7492937us
    start-all:
  - at: 7551312us
    pause: {node: master of 0, for: 671406us}
  - at: 7650038us
    start-all:
  - at: 7734588us
    stop: any running
  - at: 7786427us
    crash: {node: master of 0, loses: everything, restart: 6ms}
  - at: 7866007us
    stop: any running
  - at: 7928219us
    reset: {from: any running, to: any running}
  - at: 7930293us
    start-all:
  - at: 7965206us
    crash: {node: master of 0, restart: 200us}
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
