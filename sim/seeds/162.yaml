# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: collections 162
about: |-
  An offer to a crashed process lapsed, and took the commands of its next process out of the line.
defaults: bare
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms}
store: {workloads: [queues], rate: 30/s, timeout: 200ms..1s}
duration: 1500ms
steps:
  - at: 355961us
    crash: {node: any running, restart: 4ms}
  - at: 1052997us
    crash: any running
  - at: 25011us
    scale: 2
  - at: 308138us
    scale: 1
  - at: 673084us
    scale: 2
  - at: 1157017us
    scale: 1
  - at: 1500ms
    cancel-plan:
  - at: 1267610us
    scale: 2
  - on: map-finish-appended
    nth: 3
    from: 1079805us
    delay: 1150us
    crash: {node: coordinator, loses: nothing, restart: 2344us}
  - at: 0s
    without-replicas: {life: 1s}
  - at: 708503us
    stop: master of 0
