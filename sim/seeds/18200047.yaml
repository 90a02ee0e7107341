# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: edits 18200047
about: |-
  Files and commands disagree, and the cluster follows the newest request.
defaults: bare
nodes: 5
partitions: 4
replicas: 1
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s}
network: {delay: 175us, jitter: 20us}
disk: 50us..5ms
clients: {rate: 5/s, sets: 4, gets: 3, timeout: 200ms..3s}
duration: 10s
steps:
  - at: 471375us
    isolate: any running
  - at: 2471375us
    heal:
  - at: 1203766us
    scale: 4
  - at: 1371391us
    edit: {node: any running, partitions: 8}
  - at: 2215475us
    crash: {node: coordinator, loses: nothing, restart: 20ms, effects: 3}
  - at: 2736976us
    edit: {node: any running, like: any}
  - at: 3430723us
    edit: {node: any running, replicas: 2}
  - at: 4329441us
    edit: {node: any running, replicas: 3}
  - at: 4694631us
    edit: {node: any running, replicas: 1}
  - at: 5357148us
    scale: 4
  - at: 5613328us
    edit: {node: any running, partitions: 4}
  - at: 6313806us
    isolate: any running
  - at: 7313806us
    heal:
  - at: 6404547us
    edit: {node: any running, like: any}
  - at: 6540424us
    edit: {node: any running, replicas: 1}
  - at: 7530289us
    scale: 4
  - at: 8520412us
    crash: {node: any running, restart: 200ms}
  - at: 9365452us
    edit: {node: any running, like: any}
  - at: 4200977us
    leave: any running
