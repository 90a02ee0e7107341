# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: scaling 7500022
about: |-
  Partitions split and merge, and plans begin and end.
defaults: bare
nodes: 5
partitions: 8
tuning: {heartbeat: 20ms, election-timeout-min: 200ms, election-timeout-max: 600ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 3s, plan-patience: 2s, lazy-flush: 200ms, commit-delay-max: 50ms, thrifty-delay: 0s, value-cache: 1MiB, inflight-appends-max: 64, append-entries-max: 1}
network: {delay: 67us, jitter: 5ms, tail-max: 1355ms, loss: 1/1948, duplicate: 1/247, bandwidth: 774kB/s, cut-noticed: 1887ms}
disk: 50us..500us
clocks: {node1: {offset: 31770us, drift: 396ppm}, node2: {offset: 7892528us, drift: -18ppm}, node3: {offset: 5226673us, drift: 41ppm}, node4: {offset: 7655068us, drift: 25ppm}, node5: {offset: 667019us, drift: 59ppm}}
clients: {rate: 200/s, keys: 50, sets: 6, deletes: 2, timeout: 200ms..4383ms, retries: 2}
duration: 10s
steps:
  - on: won
    nth: 2
    from: 7927500us
    delay: 8us
    pause: {node: it, for: 1395458us}
  - on: installed
    nth: 2
    from: 4123593us
    delay: 2344us
    crash: it
  - on: won
    nth: 2
    from: 5460375us
    isolate: it
  - on: acknowledged
    partition: 0
    nth: 2
    from: 7817459us
    crash: {node: it, restart: 2396us, effects: 1}
  - on: installed
    partition: 0
    from: 1766888us
    crash: {node: it, loses: everything, restart: 700ms}
  - on: acknowledged
    partition: 0
    nth: 2
    from: 9642608us
    delay: 2775us
    crash: {node: it, loses: everything, restart: 2216us, effects: 1}
  - on: won
    from: 1717221us
    isolate: {node: it, direction: out}
  - on: won
    from: 1855580us
    isolate: it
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
  - at: 40967us
    scale: 2
  - at: 1912993us
    scale: 4
  - at: 4045975us
    scale: 4
  - at: 4949897us
    scale: 16
  - at: 8052429us
    scale: 1
  - at: 8762207us
    scale: 8
  - on: map-commit-merge-appended
    nth: 3
    from: 2619735us
    delay: 2054us
    crash: {node: it, restart: 1023us}
  - on: map-commit-merge-appended
    nth: 3
    from: 2158009us
    delay: 2350us
    crash: {node: it, loses: nothing, restart: 1846us}
  - on: map-commit-merge-appended
    nth: 2
    from: 4139263us
    delay: 162us
    crash: {node: it, restart: 1206us, effects: 5}
  - on: map-commit-merge-appended
    nth: 5
    from: 6318561us
    isolate: coordinator
  - on: map-commit-merge-appended
    nth: 5
    from: 3323358us
    isolate: {node: it, direction: in}
  - on: map-commit-merge-appended
    nth: 2
    from: 2938252us
    delay: 1509us
    crash-all: {loses: everything, restart: 72ms}
  - on: map-commit-merge-appended
    from: 3311004us
    crash: {node: it, loses: everything, restart: 7s, effects: 3}
  - on: map-commit-merge-appended
    from: 441366us
    delay: 2966us
    disk: {node: it, fault: stall, for: 40ms}
  - on: map-commit-merge-appended
    nth: 5
    from: 358299us
    crash: {node: it, loses: everything, restart: 1356us, effects: 5}
  - on: map-commit-merge-appended
    nth: 5
    from: 6173022us
    pause: {node: coordinator, for: 10ms}
  - on: map-commit-merge-appended
    nth: 3
    from: 1332088us
    delay: 231us
    crash: {node: it, restart: 20ms}
  - on: map-commit-merge-appended
    nth: 2
    from: 201396us
    disk: {node: it, fault: stall, for: 10ms}
