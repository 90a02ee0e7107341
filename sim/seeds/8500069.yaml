# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: access 8500069
about: |-
  Nodes are invited and revoked, and tokens are added and revoked. With --small --segments.
defaults: bare
nodes: 6
replicas: 2
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, reconnect-interval: 2s, replace-after: 1s, plan-patience: 2s, small-partition-bytes: 1, log-retain: 1B, log-min: 1B, lazy-flush: 200ms}
network: {delay: 313us, jitter: 1ms, cut-noticed: 100ms}
disk: 50us..500us
segments: {checkpoint-bytes: 4096, tick: 125ms}
clients: {rate: 10/s, keys: 40, sets: 4, gets: 3, timeout: 200ms..500ms, retries: 1}
joiners: [node2, node3, node4, node5, node6]
duration: 5s
steps:
  - at: 2207074us
    invite: {ttl: 3s}
  - at: 766536us
    invite: [node2, node5]
  - at: 469561us
    invite: [node3, node6]
  - at: 476437us
    pause: {node: any running, for: 309102us}
  - at: 985099us
    invite: [node4]
  - at: 997698us
    crash: {node: any running, restart: 1272284us, effects: 2}
  - at: 484889us
    revoke: {node: master of 0, stubborn: true}
  - at: 1877225us
    revoke: {node: any running, stubborn: true}
  - at: 2010856us
    crash: {node: any running, loses: nothing, restart: 3s}
  - at: 2531364us
    slow: {node: any running, factor: 20, for: 40ms}
  - at: 2775282us
    leave: any running
  - at: 2645863us
    disk: {node: any running, fault: full, for: 6s}
  - at: 2013325us
    start: node5
  - at: 1433188us
    start: node6
  - at: 2415895us
    revoke: {node: coordinator, stubborn: true}
  - at: 1260571us
    add-token: b
  - at: 1273829us
    revoke-token: b
  - at: 2984430us
    add-token: b
  - at: 2992429us
    revoke-token: b
  - at: 4640442us
    add-token: a
  - at: 5s
    revoke-token: a
