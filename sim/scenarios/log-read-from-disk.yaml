about: |-
  Given a master that keeps the entries for an absent slave only on its disk,
  when the slave returns, the second time after a bit has flipped in the master's log,
  then it catches up: from the log if that can be read, and otherwise from a snapshot.
defaults: bare
tuning: {log-max: 2000B, lazy-flush: 50ms}
clients: {rate: 100/s, keys: 50}
steps:
  - at: 1s
    crash: {node: node3, loses: everything, restart: 2s}
  - at: 4s
    check: {caught-up: 0, within: 2s}
  - at: 6s
    crash: {node: node3, loses: everything, restart: 3s}
  - at: 8s
    disk: {node: node1, fault: bit-rot-log}
  - at: 10s
    check: {caught-up: 0, within: 3s}
  - at: 13s
    check: {master: node1}
duration: 14s
expect: {acknowledged-min: 500}
