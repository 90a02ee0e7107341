about: |-
  Given five nodes with nearly equal election timeouts, links slower than their differences, and clocks that drift,
  when the master dies again and again,
  then elections end: votes do not stay split for ever.
defaults: bare
nodes: 5
tuning: {election-timeout-min: 1s, election-timeout-max: 1s}
network: {delay: 20ms, jitter: 5ms}
clocks: {node1: {drift: 200ppm}, node2: {drift: -200ppm, offset: 1s}, node3: {offset: 1h}, node4: {drift: 500ppm}, node5: {drift: -500ppm}}
clients: 20/s
steps:
  - at: 1s
    crash: {node: node1, restart: 20s}
  - at: 1s
    check: {one-master: 0, within: 10s}
  - at: 11s
    crash: {node: master of 0, restart: 8s}
  - at: 11100ms
    check: {one-master: 0, within: 10s}
duration: 30s
