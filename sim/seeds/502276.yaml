# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: collections 502276
about: |-
  A node is paused while it stops, and restarts afterwards. The requests in its old sockets must end with its process.
defaults: bare
replicas: 1
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, inline-work-max: 10, renewed-timeout-min: 250ms}
circuit-relay: true
disk: 100us..4ms
store: {workloads: [queues], rate: 20/s, timeout: 200ms..4s}
long-pause: 720s
duration: 1500ms
steps:
  - at: 153049us
    scale: 2
  - at: 607516us
    scale: 2
  - at: 1285109us
    cancel-plan:
  - at: 774905us
    scale: 2
  - at: 1057540us
    scale: 1
  - at: 1500ms
    cancel-plan:
  - at: 1141745us
    scale: 2
  - at: 1247945us
    scale: 1
  - at: 1500ms
    cancel-plan:
  - on: unseal-appended
    nth: 3
    from: 1114493us
    delay: 1683us
    crash: {node: it, restart: 2541us, effects: 6}
  - at: 1374772us
    stop: master of 0
