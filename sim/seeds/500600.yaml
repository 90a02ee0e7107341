# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: seed 500600
about: |-
  Two nodes reconnect just before the clients start, and a handshake is lost. Until it is repeated, they need not
  know each other's subscriptions.
seed: "500600"
defaults: bare
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, replace-after: 300ms, plan-patience: 10s, lazy-flush: 1ms, commit-delay-max: 1ms, thrifty-delay: 10ms, value-cache: 1500B, inflight-appends-max: 2, inflight-bytes-max: 50, append-entries-max: 2, history: 500B}
network: {delay: 327us, jitter: 5ms, tail-max: 2869ms, duplicate: 1/122, reorder: 1/295, corrupt: 1/625, cut-noticed: 2137ms}
store: {workloads: [watches, counters], rate: 7/s, timeout: 200ms..300ms}
duration: 5s
steps:
  - id: 37
    at: 0s
    pubsub: 20/s
