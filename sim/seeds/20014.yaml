# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: deploys 20014
about: |-
  Every node is replaced by one with a new name and an empty disk. With --moving --leases --small --segments.
defaults: bare
nodes: 4
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, clock-drift-percent-max: 20, probe-interval: 1s, probe-timeout: 500ms, replace-after: 300ms, log-retain: 1B, log-min: 1kB, lazy-flush: 1ms, commit-delay-max: 1ms, thrifty-delay: 50ms, value-cache: 1500B, inflight-appends-max: 2, inflight-bytes-max: 50, append-entries-max: 64}
network: {delay: 488us, jitter: 20us, tail: 1/99, tail-max: 1950ms, cut-noticed: 1ms}
disk: 50us..2ms
segments: {checkpoint-bytes: 1024, young: 0, tick: 500ms, padded: 1/4}
turn: 100us
clocks: {node1: {offset: 6880815us, drift: 100000ppm}, node2: {offset: 8846772us, drift: 100000ppm}, node3: {offset: 8297604us, drift: -100000ppm}, node4: {offset: 1077326us, drift: 100000ppm}}
clients: {rate: 10/s, keys: 1, gets: 1, timeout: 200ms..1939ms}
duration: 15s
steps:
  - at: 0s
    deploy: {order: start-first, stop: leave, drain: 1500ms}
  - at: 548099us
    isolate: {node: master of 0, direction: in}
  - at: 2269309us
    heal:
  - at: 2908458us
    isolate: {node: master of 0, direction: in}
  - at: 4057653us
    heal:
  - at: 5905226us
    isolate: master of 0
  - at: 6547022us
    heal:
  - at: 6969113us
    isolate: {node: master of 0, direction: in}
  - at: 8183886us
    heal:
  - at: 9384256us
    isolate: {node: master of 0, direction: in}
  - at: 10953433us
    heal:
  - at: 10897144us
    isolate: {node: master of 0, direction: out}
  - at: 12574782us
    heal:
  - at: 13811952us
    isolate: master of 0
  - at: 14295253us
    heal:
