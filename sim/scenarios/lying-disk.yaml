about: |-
  Given a slave whose disk reports writes as flushed without storing them,
  when it loses power,
  then this is detected when it comes back: other nodes know of batches that its disk does not have, and the node stops.
defaults: bare
clients: 100/s
steps:
  - at: 1s
    disk: {node: node3, fault: lies}
  - at: 6s
    crash: {node: node3, loses: everything, restart: 500ms}
  - at: 12s
    check: {stopped: node3}
  - at: 12s
    set: {key: k, value: v, through: node2, timeout: 10s, answer: ok}
duration: 18s
# These invariants are violated by the lying disk itself. Other nodes must not be affected.
expect: {ended: {node3: disk}, violated: [commit-monotonic, committed-kept, term-monotonic], acknowledged-min: 300}
