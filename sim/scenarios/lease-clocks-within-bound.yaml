about: |-
  Given masters that read under leases, and clocks that drift as far as the configured bound allows,
  when the master is cut off again and again, and the others elect another one as soon as their promises allow,
  then it has stopped serving reads by then: no read is stale.
defaults: bare
tuning: {heartbeat: 1s, election-timeout-min: 3s, election-timeout-max: 4s, clock-drift-percent-max: 20}
network: {cut-noticed: 20ms}
clocks: {node1: {drift: -100000ppm}, node2: {drift: 100000ppm}, node3: {drift: 100000ppm}}
clients: {rate: 200/s, keys: 1, sets: 1, deletes: 0, gets: 1, timeout: 200ms..1s}
steps:
  - {at: 5200ms, isolate: node1}
  - {at: 12s, heal: }
  - {at: 25500ms, isolate: node1}
  - {at: 32s, heal: }
  - {at: 45800ms, isolate: node1}
  - {at: 52s, heal: }
duration: 60s
expect: {acknowledged-min: 1000}
