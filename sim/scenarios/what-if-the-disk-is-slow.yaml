about: Given three nodes, when the master's disk is 200 times slower for 20 s, then no request fails.
clients: {rate: 100/s, timeout: 5s}
steps:
  - {at: 2s, disk: {node: master of 0, fault: slow, factor: 200, for: 20s}}
expect: {rejected-max: 0, unknown-max: 0, slowest-max: 1s}
