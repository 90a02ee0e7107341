about: |-
  Given connections that are repeatedly reset with frames in flight,
  when that happens to every pair of nodes,
  then appends, responses and forwarded requests are sent again, and each write is applied once.
defaults: bare
clients: {rate: 200/s, retries: 1}
network: {loss: 1/300}
steps:
  - {at: 1s, reset: {from: node1, to: node2}}
  - {at: 2s, reset: {from: node1, to: node3}}
  - {at: 3s, reset: {from: node2, to: node3}}
  - {at: 3s, reset: {from: node1, to: node2}}
  - {at: 3s, reset: {from: node1, to: node3}}
  - {at: 4s, link: {loss: 1/20, for: 3s}}
duration: 12s
expect: {acknowledged-min: 300}
