# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: access 820288
about: |-
  Nodes are invited and revoked, and tokens are added and revoked. With --small --segments.
defaults: bare
nodes: 6
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, reconnect-interval: 2s, replace-after: 1s, plan-patience: 5s, small-partition-bytes: 1, log-retain: 1B, log-min: 300B, lazy-flush: 20ms}
network: {delay: 262us, jitter: 1ms, cut-noticed: 100ms}
disk: 50us..5ms
segments: {bytes: 8192, checkpoint-bytes: 4096, young: 3, tick: 125ms, padded: 1/1}
clients: {rate: 40/s, keys: 12, sets: 4, gets: 3, timeout: 200ms..3s, retries: 1}
joiners: [node4, node5, node6]
duration: 3s
steps:
  - at: 57627us
    invite:
  - at: 59581us
    pause: {node: coordinator, for: 180338us}
  - at: 1856476us
    invite: [node4, node6]
  - at: 109984us
    invite: {nodes: [node5], ttl: 1s}
  - at: 111078us
    half-open: {from: coordinator, to: any running, for: 1380438us}
  - at: 2524770us
    revoke: {node: any running, stubborn: true, replaced: 1218514us}
  - at: 2544400us
    crash: {node: coordinator, restart: 228939us, effects: 2}
  - at: 1967978us
    link: {from: any running, for: 4s, delay: 57ms, bandwidth: unlimited}
  - at: 2951783us
    cancel-plan:
  - at: 2638785us
    invite: {nodes: [node6], ttl: 1s}
  - at: 2639122us
    crash: {node: any running, loses: everything, restart: 309378us, effects: 5}
  - at: 1875767us
    revoke: master of 0
  - at: 2211883us
    add-token: a
  - at: 2271902us
    reset: {from: any running, to: any running}
  - at: 2679464us
    add-token: b
  - at: 2705360us
    reset: {from: coordinator, to: any running}
  - at: 2828297us
    revoke-token: b
