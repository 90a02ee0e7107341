# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: scaling 50095
about: |-
  A replica was removed right after it had acknowledged a split, and before it knew that the split was committed. The new partition waited for it for ever.
defaults: bare
partitions: 2
replicas: 2
tuning: {heartbeat: 100ms, election-timeout-min: 1s, election-timeout-max: 3s, probe-interval: 1s, probe-timeout: 500ms, replace-after: 300ms, plan-patience: 2s, log-retain: 1B, log-min: 1kB, lazy-flush: 20ms, value-cache: 1500B, inflight-appends-max: 2, append-entries-max: 1}
network: {delay: 177us, jitter: 20us, tail-max: 2215ms, loss: 1/180, cut-noticed: 4738ms}
disk: 50us..200us
turn: 1ms
clocks: {node1: {offset: 8907711us, drift: -253ppm}, node2: {offset: 9229326us, drift: 220ppm}, node3: {offset: 7665059us, drift: -380ppm}}
clients: {rate: 100/s, keys: 50, sets: 1, deletes: 0, gets: 5, timeout: 200ms..3154ms, retries: 2}
duration: 6s
steps:
  - at: 23321us
    start-all:
  - at: 104826us
    crash: {node: any running, loses: nothing, restart: 5s, effects: 4}
  - at: 159725us
    crash: {node: any running, restart: 60ms}
  - at: 200305us
    garble: {from: any running, to: any running, channel: cluster}
  - at: 276298us
    crash: {node: any running, loses: everything, restart: 5s}
  - at: 294165us
    garble: {from: any running, to: any running, channel: cluster}
  - at: 369077us
    heal:
  - at: 393323us
    start: any stopped
  - at: 435641us
    start: any stopped
  - at: 447438us
    crash: {node: master of 1, restart: 200ms}
  - at: 530578us
    link: {from: any, to: any, for: 400ms, loss: 1/8, drop: 1/9}
  - at: 538368us
    start: any stopped
  - at: 564733us
    cut-one-way: {from: [node1], to: [node3, node2]}
  - at: 653742us
    disk: {node: any running, fault: fsync-error}
  - at: 721868us
    start-all:
  - at: 741929us
    heal:
  - at: 799466us
    crash: {node: any running, loses: everything}
  - at: 825541us
    crash: {node: any running, loses: everything, restart: 800ms}
  - at: 836136us
    cut-one-way: {from: [node2], to: [node1, node3]}
  - at: 891018us
    clock-drift: {node: any, drift: -68177ppm}
  - at: 932209us
    start-all:
  - at: 1003499us
    chain:
  - at: 1045547us
    heal:
  - at: 1144947us
    crash: {node: master of 0, restart: 5ms}
  - at: 1238623us
    half-open: {from: any running, to: any running, for: 10ms}
  - at: 1275318us
    crash: {node: any running, loses: everything, effects: 2}
  - at: 1297074us
    cut-one-way: {from: [node2, node1], to: [node3]}
  - at: 1354409us
    cut-one-way: {from: [node3], to: [node1, node2]}
  - at: 1424210us
    start-all:
  - at: 1513980us
    chain:
  - at: 1591716us
    heal:
  - at: 1632054us
    isolate: {node: coordinator, direction: out}
  - at: 1651668us
    start: any stopped
  - at: 1666649us
    start: any stopped
  - at: 1674292us
    chain:
  - at: 1701509us
    heal:
  - at: 1747226us
    ring:
  - at: 1802049us
    heal:
  - at: 1884264us
    start-all:
  - at: 1924097us
    start-all:
  - at: 1934234us
    cut: [[node1], [node3, node2]]
  - at: 2009159us
    crash: {node: any running, loses: everything, restart: 9ms}
  - at: 2056938us
    cut: [[node1], [node2, node3]]
  - at: 2081494us
    crash: {node: any running, restart: 500us}
  - at: 2113426us
    crash: {node: any running, restart: 400ms, effects: 1}
  - at: 2173224us
    crash: {node: master of 1, loses: nothing, restart: 400ms}
  - at: 2216817us
    crash: any running
  - at: 2229357us
    crash: {node: any running, restart: 800us}
  - at: 2237026us
    chain:
  - at: 2272110us
    cut: [[node1, node2], [node3]]
  - at: 2282450us
    link: {from: any, to: any, for: 40ms, loss: 1/47, drop: 1/9}
  - at: 2370539us
    ring:
  - at: 2445199us
    crash: {node: master of 1, loses: nothing}
  - at: 2456400us
    crash: {node: any running, loses: everything, restart: 700us}
  - at: 2486102us
    crash: {node: any running, restart: 600us, effects: 1}
  - at: 2504228us
    crash: {node: any running, restart: 800ms}
  - at: 2594845us
    ring:
  - at: 2618320us
    heal:
  - at: 2657130us
    heal:
  - at: 2706073us
    star: any
  - at: 2767330us
    garble: {from: any running, to: any running, channel: membership}
  - at: 2850738us
    heal:
  - at: 2936909us
    start-all:
  - at: 2981407us
    crash: any running
  - at: 3053169us
    start-all:
  - at: 3133457us
    crash: {node: master of 0, restart: 2ms}
  - at: 3171935us
    crash: {node: any running, loses: everything, restart: 8s}
  - at: 3234586us
    start: any stopped
  - at: 3239967us
    crash: {node: any running, loses: nothing, restart: 300us, effects: 6}
  - at: 3302386us
    star: any
  - at: 3354445us
    clock-drift: {node: any, drift: -68286ppm}
  - at: 3407954us
    crash: {node: any running, loses: everything, restart: 1ms, effects: 1}
  - at: 3420519us
    half-open: {from: any running, to: any running, for: 100ms}
  - at: 3452169us
    clock-drift: {node: any, drift: -10901ppm}
  - at: 3523604us
    star: any
  - at: 3607852us
    start-all:
  - at: 3697390us
    garble: {from: any running, to: any running, channel: membership}
  - at: 3755228us
    crash: {node: any running, effects: 5}
  - at: 3820515us
    start: any stopped
  - at: 3918972us
    start-all:
  - at: 4013889us
    isolate: master of 1
  - at: 4057264us
    crash: {node: master of 0, restart: 900ms}
  - at: 4103058us
    heal:
  - at: 4142430us
    start-all:
  - at: 4170047us
    crash: {node: master of 1, restart: 800ms}
  - at: 4214172us
    start: any stopped
  - at: 4303841us
    cut-one-way: {from: [node1, node3], to: [node2]}
  - at: 4377452us
    chain:
  - at: 4394645us
    chain:
  - at: 4474704us
    isolate: master of 0
  - at: 4566820us
    start: any stopped
  - at: 4661503us
    star: any
  - at: 4709731us
    cut-one-way: {from: [node3, node1], to: [node2]}
  - at: 4721881us
    heal:
  - at: 4739991us
    crash: {node: any running, effects: 1}
  - at: 4785090us
    heal:
  - at: 4803721us
    link: {from: any, to: any, for: 300ms, loss: 1/10, drop: 1/2}
  - at: 4855799us
    cut: [[node1], [node2, node3]]
  - at: 4933340us
    link: {from: any, to: any, for: 30ms, loss: 1/5, drop: 1/3}
  - at: 5032029us
    half-open: {from: any running, to: any running, for: 200ms}
  - at: 5046956us
    start-all:
  - at: 5064151us
    isolate: master of 1
  - at: 5069079us
    disk: {node: any running, fault: fsync-error-lands}
  - at: 5082711us
    start-all:
  - at: 5169675us
    crash: {node: master of 1, restart: 5ms}
  - at: 5264434us
    crash: {node: any running, loses: everything, restart: 40ms, effects: 2}
  - at: 5344082us
    start-all:
  - at: 5360075us
    heal:
  - at: 5454694us
    start: any stopped
  - at: 5471015us
    clock-drift: {node: any, drift: -20796ppm}
  - at: 5504510us
    crash: {node: any running, loses: everything, restart: 20ms}
  - at: 5601124us
    cut: [[node1, node2], [node3]]
  - at: 5697658us
    cut: [[node2], [node1, node3]]
  - at: 5733862us
    crash: {node: master of 1, restart: 2s}
  - at: 5792351us
    cut: [[node1, node3], [node2]]
  - at: 5881512us
    clock-drift: {node: any, drift: -46931ppm}
  - at: 5967865us
    start-all:
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 611171us
    scale: 8
  - at: 1313904us
    scale: 1
  - at: 1911047us
    scale: 16
  - at: 3735998us
    scale: 4
  - at: 4285079us
    cancel-plan:
  - at: 5628522us
    scale: 4
  - at: 777431us
    leave: coordinator
  - on: map-seal-appended
    from: 1107436us
    isolate: {node: it, direction: in}
  - on: seal-applied
    nth: 5
    from: 4370404us
    crash: {node: it, restart: 2091us, effects: 1}
  - on: map-seal-appended
    from: 1542767us
    delay: 2154us
    pause: {node: coordinator, for: 30ms}
  - on: absorb-applied
    from: 1689357us
    delay: 2029us
    isolate: {node: it, direction: out}
  - on: map-seal-appended
    from: 3155289us
    delay: 1115us
    crash: {node: coordinator, loses: nothing, restart: 962us}
  - on: seal-applied
    nth: 2
    from: 3334748us
    crash-all: {loses: everything, restart: 181ms}
  - on: seal-applied
    nth: 2
    from: 2260617us
    delay: 1284us
    crash: {node: it, restart: 1416us, effects: 5}
