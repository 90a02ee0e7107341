# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: seed 1023
about: |-
  Drawn by the nemesis.
defaults: bare
nodes: 4
partitions: 8
tuning: {heartbeat: 20ms, election-timeout-min: 60ms, election-timeout-max: 180ms, probe-interval: 1s, probe-timeout: 500ms, lazy-flush: 20ms, inflight-appends-max: 1, append-entries-max: 64}
network: {delay: 149us, jitter: 20us, tail-max: 1228ms, loss: 1/629, duplicate: 1/229, reorder: 1/126, bandwidth: 846kB/s, cut-noticed: 1093ms}
disk: 50us..20ms
turn: 5us
clocks: {node1: {offset: 6813690us, drift: -40ppm}, node2: {offset: 3339134us, drift: -68ppm}, node3: {offset: 8058548us, drift: -357ppm}, node4: {offset: 965599us, drift: 484ppm}}
slowness: {node1: 5}
clients: {rate: 100/s, keys: 12, sets: 1, deletes: 2, gets: 1, timeout: 200ms..1204ms, retries: 2}
duration: 8s
steps:
  - at: 1184us
    heal:
  - at: 51291us
    heal:
  - at: 124733us
    heal:
  - at: 172928us
    heal:
  - at: 209260us
    cut: [[node2], [node1, node4, node3]]
  - at: 214788us
    reset: {from: any running, to: any running}
  - at: 243316us
    isolate: {node: master of 0, direction: in}
  - at: 248061us
    reset: {from: any running, to: any running}
  - at: 306971us
    heal:
  - at: 337528us
    garble: {from: any running, to: any running}
  - at: 419591us
    flap: {groups: [[node2], [node3, node4, node1]], every: 722ms, for: 2030ms}
  - at: 503974us
    cut-one-way: {from: [node4, node2], to: [node3, node1]}
  - at: 561909us
    cut: [[node4, node1], [node3, node2]]
  - at: 648821us
    reset: {from: any running, to: any running}
  - at: 715716us
    heal:
  - at: 764376us
    crash: {node: any running, loses: everything}
  - at: 807241us
    isolate: {node: master of 3, direction: in}
  - at: 856246us
    start-all:
  - at: 903889us
    crash: {node: any running, restart: 400ms}
  - at: 993368us
    disk: {node: any running, fault: full, for: 40ms}
  - at: 1002845us
    cut-one-way: {from: [node1, node3, node2], to: [node4]}
  - at: 1065431us
    flap: {groups: [[node2], [node3, node1, node4]], every: 247ms, for: 304ms}
  - at: 1091036us
    start-all:
  - at: 1111063us
    crash: {node: any running, loses: nothing}
  - at: 1150260us
    disk: {node: any running, fault: full, for: 400ms}
  - at: 1247885us
    disk: {node: any running, fault: full, for: 200ms}
  - at: 1331673us
    isolate: {node: coordinator, direction: in}
  - at: 1367528us
    cut-one-way: {from: [node2, node1, node4], to: [node3]}
  - at: 1433480us
    replay: {from: any running, to: any running, for: 100ms, delay: 2s}
  - at: 1460983us
    isolate: {node: master of 5, direction: out}
  - at: 1478629us
    pause: {node: any running, for: 226366us}
  - at: 1482102us
    cut: [[node1, node4], [node3, node2]]
  - at: 1565034us
    garble: {from: any running, to: any running, channel: cluster}
  - at: 1574157us
    crash: {node: master of 6, restart: 2ms}
  - at: 1640290us
    isolate: {node: master of 2, direction: out}
  - at: 1734940us
    garble: {from: any running, to: any running, channel: membership}
  - at: 1759709us
    heal:
  - at: 1808833us
    pause: {node: any running, for: 600770us}
  - at: 1879866us
    cut: [[node4, node3, node1], [node2]]
  - at: 1885056us
    clock-drift: {node: any, drift: -68543ppm}
  - at: 1958600us
    cut-one-way: {from: [node2, node3], to: [node1, node4]}
  - at: 2021380us
    reset: {from: any running, to: any running}
  - at: 2060369us
    crash: {node: any running, loses: everything}
  - at: 2116952us
    cut: [[node2, node3, node4], [node1]]
  - at: 2145843us
    cut-one-way: {from: [node1, node2, node3], to: [node4]}
  - at: 2166157us
    start-all:
  - at: 2252052us
    isolate: {node: master of 3, direction: out}
  - at: 2312352us
    heal:
  - at: 2359658us
    pause: {node: any running, for: 631595us}
  - at: 2421767us
    half-open: {from: any running, to: any running, for: 5s}
  - at: 2465834us
    garble: {from: any running, to: any running, channel: membership}
  - at: 2505221us
    flap: {groups: [[node1, node4, node3], [node2]], every: 602ms, for: 1822ms}
  - at: 2569118us
    replay: {from: any running, to: any running, for: 400ms, delay: 500ms}
  - at: 2572968us
    isolate: {node: master of 1, direction: out}
  - at: 2653901us
    reset: {from: any running, to: any running}
  - at: 2726979us
    cut: [[node3], [node2, node4, node1]]
  - at: 2794368us
    heal:
  - at: 2880602us
    heal:
  - at: 2949181us
    pause: {node: any running, for: 28844us}
  - at: 2969818us
    crash: {node: any running, loses: everything, restart: 100ms}
  - at: 3024992us
    pause: {node: any running, for: 350690us}
  - at: 3035646us
    crash: {node: master of 5, loses: everything, restart: 4ms}
  - at: 3105647us
    cut-one-way: {from: [node2, node1], to: [node3, node4]}
  - at: 3126739us
    heal:
  - at: 3182208us
    heal:
  - at: 3247480us
    start-all:
  - at: 3250198us
    disk: {node: any running, fault: full, for: 20ms}
  - at: 3267177us
    crash: {node: master of 1, loses: nothing, restart: 300us}
  - at: 3340269us
    reset: {from: any running, to: any running}
  - at: 3436561us
    cut: [[node2, node4, node1], [node3]]
  - at: 3535821us
    half-open: {from: any running, to: any running, for: 50ms}
  - at: 3579925us
    crash: {node: master of 1, restart: 800us}
  - at: 3624043us
    crash: {node: master of 1, loses: everything, restart: 70ms}
  - at: 3687500us
    replay: {from: any running, to: any running, for: 10ms, delay: 10ms}
  - at: 3765550us
    start-all:
  - at: 3778616us
    crash: {node: coordinator, restart: 7ms}
  - at: 3862545us
    cut-one-way: {from: [node1], to: [node4, node2, node3]}
  - at: 3865462us
    crash: {node: any running, loses: everything, restart: 7s}
  - at: 3883058us
    heal:
  - at: 3975516us
    disk: {node: any running, fault: full, for: 20ms}
  - at: 4026819us
    heal:
  - at: 4053032us
    heal:
  - at: 4088892us
    start-all:
  - at: 4182453us
    crash: any running
  - at: 4244946us
    replay: {from: any running, to: any running, for: 2s, delay: 500ms}
  - at: 4259252us
    crash: {node: master of 7, restart: 9s}
  - at: 4308169us
    crash: {node: coordinator, loses: everything}
  - at: 4382346us
    flap: {groups: [[node2], [node4, node1, node3]], every: 575ms, for: 1160ms}
  - at: 4446222us
    replay: {from: any running, to: any running, channel: membership, for: 3s, delay: 50ms}
  - at: 4545843us
    isolate: {node: coordinator, direction: in}
  - at: 4616814us
    start-all:
  - at: 4666265us
    heal:
  - at: 4705839us
    start-all:
  - at: 4791643us
    crash: {node: any running, loses: everything, restart: 3ms}
  - at: 4891358us
    disk: {node: any running, fault: full, for: 3s}
  - at: 4941097us
    cut: [[node2, node4], [node1, node3]]
  - at: 4994701us
    cut: [[node2, node3, node4], [node1]]
  - at: 5079429us
    replay: {from: any running, to: any running, for: 200ms, delay: 40ms}
  - at: 5133274us
    disk: {node: any running, fault: full, for: 500ms}
  - at: 5225830us
    start-all:
  - at: 5280967us
    cut-one-way: {from: [node2, node3], to: [node4, node1]}
  - at: 5375543us
    crash: {node: master of 3, loses: nothing, restart: 800ms}
  - at: 5425269us
    cut: [[node1, node3, node4], [node2]]
  - at: 5493749us
    crash: {node: any running, restart: 500us}
  - at: 5495980us
    cut: [[node3], [node2, node4, node1]]
  - at: 5586945us
    clock-drift: {node: any, drift: 38002ppm}
  - at: 5671389us
    garble: {from: any running, to: any running, channel: membership}
  - at: 5743441us
    heal:
  - at: 5837828us
    crash: {node: any running, restart: 500us}
  - at: 5928904us
    cut: [[node4, node1, node3], [node2]]
  - at: 5986708us
    heal:
  - at: 6049106us
    pause: {node: any running, for: 301254us}
  - at: 6139998us
    replay: {from: any running, to: any running, for: 30ms, delay: 1s}
  - at: 6202413us
    heal:
  - at: 6239049us
    start-all:
  - at: 6302073us
    start-all:
  - at: 6357439us
    crash: {node: any running, restart: 700ms}
  - at: 6435396us
    clock-drift: {node: any, drift: -77331ppm}
  - at: 6503111us
    start-all:
  - at: 6562562us
    flap: {groups: [[node1], [node4, node3, node2]], every: 47ms, for: 1511ms}
  - at: 6579129us
    cut-one-way: {from: [node3], to: [node2, node1, node4]}
  - at: 6667321us
    replay: {from: any running, to: any running, for: 300ms, delay: 300ms}
  - at: 6701402us
    heal:
  - at: 6768393us
    crash: {node: coordinator, restart: 300us}
  - at: 6822667us
    crash: {node: any running, restart: 6ms}
  - at: 6884279us
    cut: [[node2, node3], [node1, node4]]
  - at: 6981931us
    crash: {node: any running, loses: nothing, restart: 900us}
  - at: 7034047us
    crash: {node: any running, loses: everything, restart: 800ms}
  - at: 7113021us
    heal:
  - at: 7202073us
    cut: [[node3, node4, node1], [node2]]
  - at: 7245170us
    heal:
  - at: 7311637us
    disk: {node: any running, fault: full, for: 2s}
  - at: 7320620us
    disk: {node: any running, fault: full, for: 200ms}
  - at: 7350377us
    pause: {node: any running, for: 111626us}
  - at: 7440713us
    crash: {node: any running, restart: 300ms}
  - at: 7461992us
    flap: {groups: [[node3, node4], [node2, node1]], every: 633ms, for: 1685ms}
  - at: 7527773us
    cut: [[node1, node4, node2], [node3]]
  - at: 7530925us
    cut: [[node1, node4, node2], [node3]]
  - at: 7531128us
    heal:
  - at: 7625734us
    crash: {node: master of 1, loses: nothing, restart: 300ms}
  - at: 7655278us
    pause: {node: any running, for: 321903us}
  - at: 7676538us
    replay: {from: any running, to: any running, for: 500ms, delay: 300ms}
  - at: 7766050us
    isolate: {node: master of 0, direction: out}
  - at: 7863288us
    disk: {node: any running, fault: full, for: 300ms}
  - at: 7916035us
    replay: {from: any running, to: any running, for: 100ms, delay: 200ms}
  - at: 7951591us
    heal:
  - at: 7964514us
    replay: {from: any running, to: any running, for: 200ms, delay: 1s}
  - on: acknowledged
    partition: 5
    from: 4718625us
    crash: {node: it, restart: 8ms}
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
