about: |-
  Given masters whose logs are compacted, and a node that was not running when the cluster was bootstrapped,
  when it starts after twenty seconds,
  then it gets its snapshots at once: it does not have to wait, although no node was bound to its name before.
defaults: bare
nodes: 5
late: [node5]
tuning: {log-retain: 1B, log-min: 1B, lazy-flush: 0s}
clients: 100/s
steps:
  - at: 20s
    start: node5
  - at: 21s
    check: {caught-up: 0, within: 5s}
duration: 30s
