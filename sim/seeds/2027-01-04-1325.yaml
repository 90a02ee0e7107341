# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: scale-ins 2027-01-04-1325
about: |-
  Every node is replaced by one with a new name and an empty disk. With --small --segments.
defaults: bare
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 10s, log-retain: 1B, log-min: 300B, lazy-flush: 1ms, write-back-bytes-per-ms: 30, commit-delay-max: 1ms, thrifty-delay: 50ms, value-cache: 1500B, inflight-appends-max: 2, inflight-bytes-max: 50, append-entries-max: 64}
network: {delay: 189us, jitter: 1ms, tail-max: 2117ms, loss: 1/1844, drop: 1/224, duplicate: 1/273, reorder: 1/53, corrupt: 1/600, cut-noticed: 2981ms}
disk: 50us..500us
segments: {young: 0, tick: 250ms, padded: 1/1}
turn: 5us
clocks: {node1: {offset: 5462414us, drift: -121ppm}, node2: {offset: 6609561us, drift: 28ppm}, node3: {offset: 7775771us, drift: 101ppm}}
clients: {rate: 10/s, keys: 1, sets: 6, deletes: 0, gets: 5, timeout: 200ms..841ms}
duration: 15s
steps:
  - at: 0s
    deploy: {order: scale-in}
