about: |-
  Given masters that read under leases with a drift bound of one percent, and a clock that runs at half speed,
  when the node with that clock is master and is cut off, and the others elect another master and write,
  then it still responds with the old value: the simulator detects the effect of a wrong bound.
defaults: bare
tuning: {heartbeat: 1s, election-timeout-min: 3s, election-timeout-max: 4s, clock-drift-percent-max: 1}
network: {cut-noticed: 20ms}
clocks: {node1: {drift: -500000ppm}}
clients: {rate: 200/s, keys: 1, sets: 1, deletes: 0, gets: 1, timeout: 200ms..1s}
steps:
  - {at: 5200ms, isolate: node1}
  - {at: 15s, heal: }
duration: 20s
expect: {violated: [linearizability, revision-order]}
