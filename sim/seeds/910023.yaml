# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: losses 910023
about: |-
  Machines are lost for good, and may be replaced.
defaults: bare
nodes: 5
replicas: 3
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 1s, plan-patience: 2s, log-retain: 1B, log-min: 300B, lazy-flush: 200ms}
network: {delay: 371us, jitter: 200us, cut-noticed: 100ms}
disk: 50us..5ms
turn: 200us
clients: {rate: 10/s, keys: 12, sets: 4, gets: 3, timeout: 200ms..3s, retries: 1}
joiners: [node2, node3, node4, node5]
duration: 10s
steps:
  - at: 2154113us
    start: node2
  - at: 1264837us
    start: node3
  - at: 1668833us
    start: node4
  - at: 2284122us
    start: node5
  - at: 2584983us
    lose: {node: any running, replaced: 2901683us, declared: 4482010us}
  - at: 141385us
    lose: any running
  - at: 1278781us
    isolate: {node: any running, direction: out}
  - at: 1298781us
    heal:
  - at: 1288276us
    disk: {node: any running, fault: slow, for: 100ms, factor: 100}
  - at: 2600117us
    pause: {node: any running, for: 3s}
  - at: 2876441us
    crash: {node: any running, restart: 40ms, effects: 2}
  - at: 3734263us
    crash: {node: any running, restart: 2s, effects: 3}
  - at: 4636860us
    isolate: master of 0
  - at: 5636860us
    heal:
  - at: 4848958us
    pause: {node: any running, for: 20ms}
  - at: 5568792us
    scale: 4
  - at: 6233638us
    leave: any running
  - at: 6689027us
    lose: {node: master of 0, replaced: 2941405us, declared: 3973935us}
  - at: 7435819us
    disk: {node: any running, fault: slow, for: 30ms, factor: 10}
  - at: 9430046us
    crash: {node: coordinator, restart: 40ms}
  - at: 9724046us
    disk: {node: any running, fault: stall, for: 40ms}
  - at: 9995481us
    pause: {node: any running, for: 30ms}
