# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: collections 1093
about: |-
  Clients use collections and blocking commands.
defaults: bare
nodes: 2
replicas: 1
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms}
disk: 100us..4ms
store: {workloads: [queues], rate: 30/s, timeout: 200ms..4s}
duration: 1500ms
steps:
  - at: 1145758us
    start: any stopped
  - on: committed
    nth: 5
    from: 844453us
    delay: 2005us
    crash: {node: it, loses: nothing, restart: 2240us}
  - at: 110895us
    scale: 2
  - at: 418097us
    scale: 1
  - at: 1500ms
    cancel-plan:
  - at: 886739us
    scale: 2
  - at: 1247318us
    scale: 1
  - at: 1500ms
    cancel-plan:
  - at: 1397888us
    scale: 2
  - at: 0s
    without-replicas: {life: 1s}
  - at: 1036053us
    stop: master of 0
