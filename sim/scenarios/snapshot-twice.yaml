about: |-
  Given a slave that has just installed a snapshot,
  when it falls behind again at once and soon needs a second one (etcd 18055),
  then it has the state of the second one, and its log continues from there.
defaults: bare
tuning: {log-retain: 1B, log-min: 1B}
clients: {rate: 200/s, keys: 100}
steps:
  - {at: 1s, crash: {node: node3, loses: everything}}
  - {at: 4s, start: node3}
  - {on: installed, node: node3, nth: 1, isolate: node3}
  - {after: 3s, heal: }
  - {on: installed, node: node3, nth: 2, crash: {node: node3, loses: everything, restart: 1s}}
  - at: 15s
    check: {caught-up: 0, within: 15s}
  - at: 15s
    crash: {node: node1, loses: everything, restart: 3s}
duration: 30s
