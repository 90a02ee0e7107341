about: Given three nodes, when the master sends but receives nothing for 10 s, then another one takes over.
clients: {rate: 100/s, timeout: 5s}
steps:
  - {at: 2s, isolate: {node: master of 0, direction: in}}
  - {at: 12s, heal: }
expect: {outage-max: 5s}
