about: |-
  Given clocks that run at half and at twice the normal speed, and one that jumps,
  when the master changes,
  then elections end and no read is stale: nothing depends on the agreement of clocks.
defaults: bare
nodes: 5
clocks: {node1: {drift: -500000ppm}, node2: {drift: 1000000ppm}}
clients: 50/s
steps:
  - {at: 2s, clock-jump: {node: node1, by: 1h}}
  - {at: 4s, isolate: node1}
  - at: 4s
    check: {no-master-among: [node1], within: 6s}
  - {at: 12s, heal: }
  - {at: 14s, clock-jump: {node: master of 0, by: 30min}}
  - {at: 15s, clock-drift: {node: node3, drift: 3000000ppm}}
  - {at: 16s, crash: {node: master of 0, restart: 3s}}
  - at: 20s
    check: {one-master: 0, within: 10s}
duration: 30s
