# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: access 2270
about: |-
  Nodes are invited and revoked, and tokens are added and revoked.
defaults: bare
nodes: 7
partitions: 2
replicas: 2
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 300ms, plan-patience: 5s, small-partition-bytes: 1, log-retain: 1B, log-min: 1B, lazy-flush: 2s}
network: {delay: 97us, jitter: 1ms, cut-noticed: 2s}
disk: 50us..5ms
clients: {rate: 10/s, keys: 40, sets: 4, gets: 3, timeout: 200ms..3s}
joiners: [node5, node6, node7]
duration: 10s
steps:
  - at: 167802us
    invite:
  - at: 8526727us
    invite: {nodes: [node5, node6], ttl: 1s}
  - at: 8526863us
    reset: {from: coordinator, to: any running}
  - at: 531813us
    revoke: {node: any running, stubborn: true}
  - at: 3063742us
    link: {from: any running, for: 10ms, delay: 9ms, bandwidth: unlimited}
  - at: 3261747us
    scale: 1
  - at: 5711875us
    lose: {node: master of 0, replaced: 2189645us, declared: 1453806us}
  - at: 8704207us
    leave: any running
  - at: 9076715us
    scale: 2
  - at: 2707038us
    invite: [node6, node5]
  - at: 2807795us
    reset: {from: any running, to: any running}
  - at: 6924289us
    start: node7
  - at: 9911065us
    revoke: {node: any running, stubborn: true}
  - at: 9988786us
    cancel-invites:
  - at: 9988815us
    reset: {from: coordinator, to: any running}
  - at: 3807710us
    add-token: b
  - at: 3950574us
    pause: {node: coordinator, for: 983177us}
  - at: 4790157us
    revoke-token: b
  - at: 5866710us
    add-token: b
  - at: 5866855us
    pause: {node: any running, for: 108577us}
  - at: 5871353us
    revoke-token: b
  - at: 7306471us
    add-token: a
  - at: 7308002us
    pause: {node: coordinator, for: 1957631us}
  - at: 7324313us
    revoke-token: a
