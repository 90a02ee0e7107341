# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: seed 1091
about: |-
  Drawn by the nemesis.
defaults: bare
partitions: 4
tuning: {heartbeat: 50ms, election-timeout-min: 500ms, election-timeout-max: 1500ms, probe-interval: 400ms, probe-timeout: 100ms, log-retain: 1B, log-min: 300B, lazy-flush: 200ms, inflight-appends-max: 64, append-entries-max: 1}
network: {delay: 72us, jitter: 20us, tail: 1/24, tail-max: 3790ms, cut-noticed: 2029ms}
disk: 50us..500us
turn: 1ms
clients: {rate: 200/s, keys: 50, sets: 4, gets: 2, timeout: 200ms..3596ms}
duration: 8s
steps:
  - at: 9775us
    heal:
  - at: 18845us
    cut-one-way: {from: [node1, node3], to: [node2]}
  - at: 28805us
    slow: {node: any running, factor: 5, for: 500ms}
  - at: 30633us
    disk: {node: any running, fault: full, for: 30ms}
  - at: 57508us
    bridge: any
  - at: 121314us
    start-all:
  - at: 214415us
    crash: {node: any running, loses: nothing, restart: 4s}
  - at: 292523us
    heal:
  - at: 344859us
    stop: any running
  - at: 371239us
    heal:
  - at: 374315us
    disk: {node: any running, fault: full, for: 20ms}
  - at: 397621us
    crash: any running
  - at: 488817us
    disk: {node: any running, fault: slow, for: 2s, factor: 10}
  - at: 565474us
    crash: {node: any running, loses: nothing, restart: 50ms}
  - at: 607982us
    clock-jump: {node: any running, by: 297ms}
  - at: 700024us
    link: {from: any, to: any, for: 40ms, loss: 1/23, drop: 1/3}
  - at: 761007us
    heal:
  - at: 795208us
    chain:
  - at: 818492us
    heal:
  - at: 823908us
    heal:
  - at: 851286us
    link: {from: any, to: any, for: 400ms, loss: 1/31, drop: 1/3}
  - at: 853674us
    half-open: {from: any running, to: any running, for: 1s}
  - at: 939771us
    garble: {from: any running, to: any running, channel: cluster}
  - at: 1001486us
    crash: {node: any running, loses: everything, restart: 10ms}
  - at: 1056652us
    slow: {node: any running, factor: 5, for: 10ms}
  - at: 1145137us
    heal:
  - at: 1163517us
    crash: {node: any running, loses: everything, restart: 70ms}
  - at: 1250232us
    heal:
  - at: 1264256us
    cut-one-way: {from: [node1], to: [node3, node2]}
  - at: 1301509us
    crash: {node: any running, loses: everything, restart: 400us}
  - at: 1370597us
    heal:
  - at: 1459105us
    heal:
  - at: 1526069us
    link: {from: any, to: any, for: 500ms, loss: 1/13, drop: 1/9}
  - at: 1585263us
    chain:
  - at: 1675541us
    heal:
  - at: 1755442us
    heal:
  - at: 1814142us
    stop: any running
  - at: 1910684us
    bridge: any
  - at: 1937511us
    heal:
  - at: 1938369us
    heal:
  - at: 2008274us
    slow: {node: any running, factor: 100, for: 30ms}
  - at: 2051859us
    stop: any running
  - at: 2142489us
    chain:
  - at: 2211164us
    start-all:
  - at: 2254774us
    stop: any running
  - at: 2353846us
    stop: any running
  - at: 2396339us
    start-all:
  - at: 2471844us
    crash: any running
  - at: 2517351us
    crash: {node: any running, loses: everything, restart: 600ms}
  - at: 2596146us
    start-all:
  - at: 2691194us
    reset: {from: any running, to: any running}
  - at: 2722213us
    start-all:
  - at: 2772445us
    half-open: {from: any running, to: any running, for: 40ms}
  - at: 2813421us
    link: {from: any, to: any, for: 1s, loss: 1/34, drop: 1/6}
  - at: 2856346us
    half-open: {from: any running, to: any running, for: 1s}
  - at: 2931763us
    heal:
  - at: 2959549us
    heal:
  - at: 2961304us
    clock-jump: {node: any running, by: 2078ms}
  - at: 3031716us
    reset: {from: any running, to: any running}
  - at: 3078531us
    link: {from: any, to: any, for: 1s, loss: 1/6, drop: 1/7}
  - at: 3113267us
    heal:
  - at: 3125723us
    clock-jump: {node: any running, by: 1013ms}
  - at: 3166530us
    garble: {from: any running, to: any running}
  - at: 3167589us
    heal:
  - at: 3243848us
    heal:
  - at: 3314379us
    heal:
  - at: 3386963us
    clock-jump: {node: any running, by: 501ms}
  - at: 3464270us
    disk: {node: any running, fault: slow, for: 300ms, factor: 1000}
  - at: 3505965us
    heal:
  - at: 3510596us
    heal:
  - at: 3576675us
    reset: {from: any running, to: any running}
  - at: 3625961us
    disk: {node: any running, fault: slow, for: 50ms, factor: 100}
  - at: 3683419us
    garble: {from: any running, to: any running}
  - at: 3699466us
    crash: {node: any running, restart: 90ms}
  - at: 3753789us
    half-open: {from: any running, to: any running, for: 400ms}
  - at: 3809583us
    heal:
  - at: 3900095us
    crash: {node: any running, loses: nothing, restart: 4s}
  - at: 3945968us
    crash: {node: any running, loses: everything, restart: 10ms}
  - at: 3986691us
    chain:
  - at: 4005175us
    start-all:
  - at: 4093474us
    clock-jump: {node: any running, by: 3184ms}
  - at: 4171476us
    link: {from: any, to: any, for: 30ms, loss: 1/25, drop: 1/7}
  - at: 4257477us
    chain:
  - at: 4347084us
    bridge: any
  - at: 4372641us
    bridge: any
  - at: 4389426us
    half-open: {from: any running, to: any running, for: 500ms}
  - at: 4405683us
    slow: {node: any running, factor: 100, for: 4s}
  - at: 4443505us
    disk: {node: any running, fault: slow, for: 1s, factor: 100}
  - at: 4449732us
    clock-jump: {node: any running, by: 2831ms}
  - at: 4540292us
    slow: {node: any running, factor: 100, for: 4s}
  - at: 4593698us
    start-all:
  - at: 4629198us
    cut-one-way: {from: [node1], to: [node3, node2]}
  - at: 4705089us
    link: {from: any, to: any, for: 10ms, loss: 1/10, drop: 1/4}
  - at: 4714192us
    heal:
  - at: 4812125us
    disk: {node: any running, fault: full, for: 200ms}
  - at: 4844508us
    reset: {from: any running, to: any running}
  - at: 4934822us
    half-open: {from: any running, to: any running, for: 400ms}
  - at: 5003892us
    crash: {node: any running, restart: 700ms}
  - at: 5072323us
    disk: {node: any running, fault: slow, for: 10ms, factor: 1000}
  - at: 5103547us
    clock-jump: {node: any running, by: 4894ms}
  - at: 5183213us
    reset: {from: any running, to: any running}
  - at: 5201536us
    crash: {node: any running, restart: 300ms}
  - at: 5233018us
    start-all:
  - at: 5247270us
    chain:
  - at: 5274510us
    bridge: any
  - at: 5364491us
    slow: {node: any running, factor: 20, for: 500ms}
  - at: 5430784us
    start-all:
  - at: 5528600us
    half-open: {from: any running, to: any running, for: 10ms}
  - at: 5528673us
    heal:
  - at: 5531541us
    half-open: {from: any running, to: any running, for: 300ms}
  - at: 5624746us
    bridge: any
  - at: 5632215us
    cut-one-way: {from: [node1, node2], to: [node3]}
  - at: 5649749us
    bridge: any
  - at: 5684506us
    start-all:
  - at: 5740368us
    reset: {from: any running, to: any running}
  - at: 5752657us
    crash: any running
  - at: 5817429us
    start-all:
  - at: 5862385us
    cut-one-way: {from: [node3, node2], to: [node1]}
  - at: 5927417us
    cut-one-way: {from: [node2], to: [node3, node1]}
  - at: 5954069us
    crash: {node: any running, restart: 200us}
  - at: 6045616us
    cut-one-way: {from: [node3, node2], to: [node1]}
  - at: 6102227us
    chain:
  - at: 6180279us
    half-open: {from: any running, to: any running, for: 20ms}
  - at: 6216512us
    crash: {node: any running, restart: 3ms}
  - at: 6270259us
    garble: {from: any running, to: any running, channel: cluster}
  - at: 6317944us
    reset: {from: any running, to: any running}
  - at: 6383269us
    garble: {from: any running, to: any running, channel: cluster}
  - at: 6444558us
    link: {from: any, to: any, for: 3s, loss: 1/46, drop: 1/2}
  - at: 6467896us
    disk: {node: any running, fault: full, for: 40ms}
  - at: 6492190us
    garble: {from: any running, to: any running, channel: membership}
  - at: 6557446us
    crash: {node: any running, restart: 20ms}
  - at: 6594299us
    crash: {node: any running, restart: 7ms}
  - at: 6650354us
    clock-jump: {node: any running, by: 210ms}
  - at: 6693453us
    stop: any running
  - at: 6786873us
    disk: {node: any running, fault: slow, for: 400ms, factor: 10}
  - at: 6884088us
    start-all:
  - at: 6940446us
    stop: any running
  - at: 6993066us
    crash: {node: any running, restart: 600ms}
  - at: 7003436us
    start-all:
  - at: 7024234us
    cut-one-way: {from: [node3], to: [node2, node1]}
  - at: 7066858us
    heal:
  - at: 7160208us
    start-all:
  - at: 7209282us
    start-all:
  - at: 7308286us
    heal:
  - at: 7400850us
    clock-jump: {node: any running, by: 453ms}
  - at: 7466055us
    start-all:
  - at: 7523013us
    start-all:
  - at: 7557567us
    cut-one-way: {from: [node1], to: [node3, node2]}
  - at: 7586158us
    cut-one-way: {from: [node2, node3], to: [node1]}
  - at: 7652216us
    crash: {node: any running, loses: everything, restart: 9s}
  - at: 7737043us
    disk: {node: any running, fault: full, for: 3s}
  - at: 7807763us
    half-open: {from: any running, to: any running, for: 30ms}
  - at: 7831312us
    disk: {node: any running, fault: full, for: 40ms}
  - at: 7842217us
    heal:
  - at: 7877513us
    heal:
  - at: 7942452us
    chain:
  - on: won
    partition: 1
    from: 6512092us
    delay: 696us
    pause: {node: it, for: 916446us}
  - on: won
    partition: 0
    nth: 5
    from: 3881411us
    delay: 2243us
    pause: {node: it, for: 920396us}
  - on: won
    partition: 3
    nth: 5
    from: 3837656us
    pause: {node: it, for: 3246023us}
  - on: won
    partition: 2
    from: 4229144us
    pause: {node: it, for: 2323571us}
  - on: won
    nth: 5
    from: 7475177us
    pause: {node: it, for: 2851071us}
  - on: won
    nth: 5
    from: 6134449us
    delay: 863us
    pause: {node: it, for: 2554745us}
  - on: won
    nth: 5
    from: 5828790us
    pause: {node: it, for: 3200712us}
  - on: won
    nth: 2
    from: 1963414us
    pause: {node: it, for: 32445us}
  - on: won
    from: 5805100us
    delay: 463us
    pause: {node: it, for: 2652186us}
  - on: won
    partition: 2
    from: 4643574us
    pause: {node: it, for: 1017096us}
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
