about: |-
  Given logs that are truncated at once,
  when a slave was away for thousands of writes,
  then it receives a snapshot and the log after it, and catches up while writes continue.
defaults: bare
tuning: {log-retain: 1B, log-min: 1B}
clients: {rate: 200/s, keys: 200, deletes: 1}
steps:
  - at: 1s
    crash: {node: node3, loses: everything}
  - at: 9s
    start: node3
  - on: installed
    node: node3
    check: {running: node3}
  - at: 12s
    check: {caught-up: 0, within: 8s}
duration: 20s
expect: {acknowledged-min: 1000}
