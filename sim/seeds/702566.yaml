# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: deploys 702566
about: |-
  Every node is replaced by one with a new name and an empty disk.
defaults: bare
nodes: 4
partitions: 2
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 20s, lazy-flush: 1ms, commit-delay-max: 1ms, thrifty-delay: 10ms, value-cache: 0B, inflight-appends-max: 1, inflight-bytes-max: 50, append-entries-max: 2}
network: {delay: 313us, jitter: 200us, tail: 1/226, tail-max: 2156ms, corrupt: 1/4908, cut-noticed: 4949ms}
disk: 50us..20ms
turn: 1ms
clients: {rate: 10/s, keys: 50, sets: 2, deletes: 0, timeout: 200ms..2848ms}
duration: 15s
steps:
  - at: 0s
    deploy: {order: start-first, stop: leave, drain: 5s}
