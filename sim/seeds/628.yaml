# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: zones 628
about: |-
  Replicas are spread over zones, which fail and return. With --small.
defaults: bare
nodes: 6
partitions: 2
replicas: 5
tuning: {heartbeat: 250ms, election-timeout-min: 750ms, election-timeout-max: 1500ms, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 3s, plan-patience: 5s}
network: {delay: 10ms, cut-noticed: 2s}
disk: 50us..500us
turn: 200us
zones: {node1: {zone: c, prefers: b}, node2: {zone: a, prefers: b}, node3: {zone: b, prefers: b}, node4: {zone: c, prefers: b}, node5: {zone: a, prefers: c}, node6: {zone: b, prefers: b}}
clients: {rate: 3/s, keys: 4, sets: 4, gets: 3, timeout: 200ms..3s, retries: 1}
joiners: [node5, node6]
duration: 5s
steps:
  - at: 3720692us
    start: node5
  - at: 4470574us
    start: node6
  - at: 1870309us
    lose: node1
  - at: 1870309us
    lose: {node: node4, declared: 5744571us}
  - at: 453459us
    scale: 2
  - at: 1392240us
    rezone: {node: any running, zone: a, prefers: b}
