# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: scaling 1342
about: |-
  A partition had to move and to split at the same time, and each of the two waited for the other.
defaults: bare
replicas: 3
tuning: {heartbeat: 20ms, election-timeout-min: 60ms, election-timeout-max: 120ms, probe-interval: 400ms, probe-timeout: 100ms, replace-after: 3s, plan-patience: 30s, log-retain: 1B, log-min: 1kB, lazy-flush: 200ms, inflight-appends-max: 2, append-entries-max: 1}
network: {delay: 175us, jitter: 200us, tail: 1/25, tail-max: 2580ms, cut-noticed: 4431ms}
disk: 50us..2ms
turn: 1ms
clocks: {node1: {offset: 3915989us, drift: -172ppm}, node2: {offset: 2323181us, drift: -258ppm}, node3: {offset: 1191470us, drift: -191ppm}}
clients: {rate: 200/s, keys: 50, sets: 2, deletes: 0, gets: 5, timeout: 200ms..1814ms}
duration: 8s
steps:
  - at: 173463us
    cut: [[node3], [node1, node2]]
  - at: 275466us
    start-all:
  - at: 812063us
    start-all:
  - at: 1234801us
    crash: {node: any running, loses: everything, restart: 6s, effects: 4}
  - at: 1606228us
    slow: {node: any running, factor: 100, for: 300ms}
  - at: 1841109us
    cut: [[node3, node1], [node2]]
  - at: 2240237us
    crash: {node: any running, loses: everything, restart: 60ms}
  - at: 2875788us
    crash: {node: any running, restart: 7s}
  - at: 3370491us
    crash: {node: any running, loses: everything, restart: 100ms}
  - at: 3850432us
    heal:
  - at: 4640518us
    heal:
  - at: 4965743us
    crash: {node: any running, restart: 2s, effects: 4}
  - at: 5289127us
    start-all:
  - at: 5875520us
    heal:
  - at: 6547239us
    start-all:
  - at: 6902254us
    chain:
  - at: 7440407us
    crash: {node: any running, restart: 3s, effects: 5}
  - on: appended
    nth: 20
    from: 3352602us
    delay: 2980us
    crash: {node: it, loses: nothing, restart: 500ms}
  - on: won
    from: 1680293us
    isolate: {node: it, direction: out}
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
  - at: 126739us
    scale: 8
  - at: 577460us
    scale: 4
  - at: 2756296us
    scale: 8
  - at: 3954986us
    scale: 2
  - at: 5349162us
    cancel-plan:
  - at: 5677762us
    scale: 16
  - at: 6461977us
    cancel-plan:
  - at: 6589671us
    scale: 2
  - at: 7587845us
    scale: 16
  - on: map-split-committed
    nth: 5
    from: 4891930us
    delay: 1764us
    disk: {node: it, fault: stall, for: 20ms}
  - on: map-split-committed
    nth: 2
    from: 254497us
    delay: 648us
    crash-all: {loses: everything, restart: 172ms}
  - on: map-split-committed
    nth: 3
    from: 5014768us
    delay: 2799us
    isolate: {node: coordinator, direction: out}
  - on: map-split-committed
    nth: 5
    from: 7708541us
    pause: {node: it, for: 40ms}
  - on: map-split-committed
    nth: 5
    from: 1881037us
    isolate: {node: coordinator, direction: in}
  - on: map-split-committed
    nth: 5
    from: 1203713us
    delay: 1672us
    crash: {node: coordinator, loses: everything, restart: 1638us, effects: 1}
  - on: map-split-committed
    nth: 5
    from: 2178641us
    crash: {node: it, restart: 1113us}
  - on: map-split-committed
    nth: 5
    from: 5927158us
    delay: 1991us
    disk: {node: it, fault: stall, for: 50ms}
  - on: map-split-committed
    nth: 5
    from: 7711925us
    delay: 949us
    crash: {node: it, restart: 40ms, effects: 3}
