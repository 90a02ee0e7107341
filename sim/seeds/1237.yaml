# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: losses 1237
about: |-
  A voter on the map was retired, and crashed before its state was deleted. Created again, it applied the whole log to the newer map that it found on its disk.
defaults: bare
nodes: 5
partitions: 4
replicas: 3
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 1s, plan-patience: 2s, lazy-flush: 200ms}
duration: 6233237us
steps:
  - id: 2
    at: 90461us
    crash: {node: any running, loses: everything, restart: 40ms, effects: 3}
  - id: 4
    at: 2753851us
    crash: {node: any running, restart: 200ms, effects: 3}
