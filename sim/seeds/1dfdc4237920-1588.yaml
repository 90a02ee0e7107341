# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: losses 1dfdc4237920-1588
about: |-
  Machines are permanently lost, and replaced or not. With --zones --leases --small.
defaults: bare
nodes: 6
partitions: 2
replicas: 5
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, clock-drift-percent-max: 1, probe-interval: 1s, probe-timeout: 500ms, reconnect-interval: 2s, replace-after: 1s, plan-patience: 5s, small-partition-bytes: 1, log-retain: 1B, log-min: 1B, lazy-flush: 200ms}
network: {delay: 346us, jitter: 200us, cut-noticed: 20ms}
disk: 50us..500us
turn: 200us
clocks: {node1: {offset: 4859648us, drift: -5000ppm}, node2: {offset: 5686236us, drift: -5000ppm}, node3: {offset: 2274745us, drift: -4609ppm}, node4: {offset: 6534109us, drift: 1388ppm}, node5: {offset: 5086488us, drift: 1035ppm}, node6: {offset: 5104244us, drift: 400ppm}}
zones: {node3: a, node6: b, node2: c, node1: a, node5: b, node4: c}
clients: {rate: 10/s, keys: 3, sets: 4, gets: 3, timeout: 200ms..3s, retries: 1}
joiners: [node6]
duration: 5s
steps:
  - at: 1634285us
    start: node6
  - at: 4074710us
    lose: {node: any running, replaced: 71130us}
  - at: 2669831us
    disk: {node: any running, fault: stall, for: 20ms}
  - at: 2508213us
    crash: {node: node3, restart: 2446629us}
  - at: 2508213us
    crash: {node: node1, restart: 2446629us}
  - at: 360646us
    isolate: {node: master of 0, direction: in}
  - at: 2276443us
    heal:
  - at: 991202us
    isolate: {node: master of 1, direction: in}
  - at: 1630279us
    heal:
  - at: 2394631us
    isolate: {node: master of 1, direction: in}
  - at: 2512899us
    heal:
