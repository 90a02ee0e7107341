# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: scaling 1090
about: |-
  Replicas absorbed their right neighbour with different sessions: commands after its seal had raised the sessions' floors.
defaults: bare
nodes: 4
partitions: 2
replicas: 2
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 1s, probe-timeout: 500ms, replace-after: 3s, plan-patience: 2s, lazy-flush: 200ms, inflight-appends-max: 1, append-entries-max: 2}
network: {delay: 263us, jitter: 5ms, tail-max: 732ms, loss: 1/1399, drop: 1/221, reorder: 1/239, cut-noticed: 3099ms}
disk: 50us..20ms
turn: 1ms
clients: {rate: 400/s, keys: 3, sets: 2, deletes: 2, timeout: 200ms..2297ms, retries: 1}
duration: 8s
steps:
  - at: 1430611us
    rumour: {from: any running, to: any running, about: any, says: dead}
  - at: 3890948us
    crash: {node: master of 3, loses: nothing, restart: 90ms}
  - at: 5470001us
    rumour: {from: any running, to: any running, about: any running, says: left}
  - at: 6152123us
    start-all:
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
  - at: 324826us
    scale: 4
  - at: 1324351us
    scale: 4
  - at: 2599825us
    scale: 4
  - at: 4907812us
    scale: 2
  - at: 6919056us
    scale: 16
