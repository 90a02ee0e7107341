about: |-
  Given a slave with damaged records, whose Bloom filters are dropped in a split,
  when the scans for new ones meet them,
  then no key that exists is taken for absent. A read error has its state replaced before the disks are next sampled.
tuning: {value-cache: 1500B, lazy-flush: 1ms, thrifty-delay: 0ms}
store: {workloads: [transactions], rate: 300/s}
steps:
  - {at: 505ms, disk: {node: node2, fault: bit-rot-data}}
  - {at: 517ms, disk: {node: node2, fault: bit-rot-data}}
  - {at: 529ms, disk: {node: node2, fault: bit-rot-data}}
  - {at: 541ms, disk: {node: node2, fault: bit-rot-data}}
  - {at: 553ms, disk: {node: node2, fault: bit-rot-data}}
  - {at: 565ms, disk: {node: node2, fault: bit-rot-data}}
  - {at: 577ms, disk: {node: node2, fault: bit-rot-data}}
  - {at: 589ms, disk: {node: node2, fault: bit-rot-data}}
  - {at: 590ms, scale: 2}
  - {at: 820ms, disk: {node: node2, fault: read-error, for: 50ms}}
duration: 900ms
