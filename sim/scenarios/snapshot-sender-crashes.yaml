about: |-
  Given a slave that is installing a snapshot,
  when the master that sends it dies in the middle, and the only other replica takes over,
  then the slave receives the state of the new master and catches up.
defaults: bare
nodes: 5
tuning: {log-retain: 1B, log-min: 1B}
network: {bandwidth: 100kB/s}
clients: {rate: 20/s, keys: 200}
steps:
  - {at: 1s, crash: {node: node3, loses: everything}}
  - {at: 6s, start: node3}
  - {on: installing, node: node3, nth: 1, crash: {node: master of 0, loses: tail, restart: 1s}}
  - {on: installing, node: node3, nth: 2, delay: 3ms, isolate: master of 0}
  - {after: 4s, heal: }
  - at: 20s
    check: {caught-up: 0, within: 20s}
duration: 40s
