# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: scale-ins 299
about: |-
  Every node is replaced by one with a new name and an empty disk.
defaults: bare
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 20s, log-retain: 1B, log-min: 300B, lazy-flush: 0s, commit-delay-max: 0s, thrifty-delay: 10ms, value-cache: 4MiB, inflight-appends-max: 64, append-entries-max: 2}
network: {delay: 284us, jitter: 1ms, tail: 1/100, tail-max: 3691ms, corrupt: 1/1403, cut-noticed: 3020ms}
disk: 50us..2ms
turn: 500us
clients: {rate: 10/s, keys: 12, deletes: 2, timeout: 200ms..2448ms, retries: 2}
duration: 15s
steps:
  - at: 0s
    deploy: {order: scale-in, drain: 1500ms}
