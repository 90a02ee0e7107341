# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: collections 1232
about: |-
  Clients use collections and blocking commands.
defaults: bare
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms}
store: {workloads: [queues], rate: 30/s, timeout: 200ms..4s}
duration: 1500ms
steps:
  - on: committed
    partition: 0
    nth: 2
    from: 589897us
    crash: {node: it, loses: everything, restart: 2612us, effects: 1}
  - at: 133242us
    scale: 2
  - at: 268860us
    scale: 1
  - at: 747317us
    scale: 2
  - at: 1214786us
    scale: 1
  - at: 1275187us
    cancel-plan:
  - at: 1302881us
    scale: 2
  - at: 1467991us
    scale: 2
  - at: 1500ms
    cancel-plan:
  - at: 1165759us
    stop: master of 0
