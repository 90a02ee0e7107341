about: Given three zones 80 ms apart, when that of the masters is cut off for 20 s, then the others take over.
nodes: 5
partitions: 2
replicas: 3
zones: {node1: {zone: a, prefers: a}, node2: a, node3: b, node4: b, node5: c}
rtt: 80ms
clients: {rate: 50/s, timeout: 5s}
steps:
  - {at: 5s, isolate: zone a}
  - {at: 25s, heal: }
expect: {outage-max: 5s}
