# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: zones 810583
about: |-
  Replicas are spread over zones, which fail and return. With --small --circuit-relay --segments.
defaults: bare
nodes: 5
replicas: 3
tuning: {heartbeat: 250ms, election-timeout-min: 750ms, election-timeout-max: 1500ms, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 1s, plan-patience: 5s}
circuit-relay: true
network: {delay: 1ms, cut-noticed: 1ms}
disk: 50us..5ms
segments: {bytes: 4096, tick: 500ms, padded: 1/8}
turn: 200us
zones: {node1: {zone: a, prefers: c}, node2: {zone: b, prefers: c}, node3: {zone: a, prefers: c}, node4: {zone: a, prefers: c}, node5: {zone: c, prefers: c}}
clients: {rate: 3/s, keys: 4, sets: 4, gets: 3, timeout: 200ms..3s}
joiners: [node4, node5]
duration: 5s
steps:
  - at: 2855394us
    start: node4
  - at: 1229772us
    start: node5
  - at: 3523952us
    scale: 2
  - at: 270778us
    scale: 2
  - at: 1930985us
    lose: {node: any running, declared: 4384349us}
  - at: 10522us
    cut: [[node2], [node1, node3, node4, node5]]
  - at: 2852275us
    heal:
