# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: access 910012
about: |-
  Nodes are invited and revoked, and tokens are added and revoked.
defaults: bare
nodes: 7
replicas: 3
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 300ms, plan-patience: 5s, small-partition-bytes: 1, lazy-flush: 2s}
network: {delay: 299us, jitter: 1ms, cut-noticed: 100ms}
disk: 50us..5ms
clients: {rate: 10/s, keys: 3, sets: 4, gets: 3, timeout: 200ms..500ms}
joiners: [node2, node3, node4, node5, node6, node7]
duration: 6s
steps:
  - at: 1794276us
    invite: {ttl: 3s}
  - at: 1139514us
    start: node2
  - at: 1148400us
    pause: {node: coordinator, for: 249018us}
  - at: 663752us
    invite: [node3, node5]
  - at: 707436us
    invite: [node4, node7]
  - at: 707448us
    half-open: {from: coordinator, to: any running, for: 172827us}
  - at: 1317761us
    invite: {nodes: [node5, node3], ttl: 1s}
  - at: 3501415us
    lose: {node: master of 0, declared: 1348110us}
  - at: 218556us
    revoke: {node: master of 0, stubborn: true}
  - at: 846524us
    lose: {node: any running, replaced: 2095984us}
  - at: 3857690us
    lose: any running
  - at: 4208202us
    isolate: {node: any running, direction: in}
  - at: 4508202us
    heal:
  - at: 4302663us
    slow: {node: any running, factor: 20, for: 100ms}
  - at: 3165073us
    start: node6
  - at: 5109800us
    invite: [node7, node6]
  - at: 2855014us
    revoke: {node: coordinator, stubborn: true}
  - at: 3844133us
    add-token: b
