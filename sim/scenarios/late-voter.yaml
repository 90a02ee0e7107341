about: |-
  Given five nodes that vote on the cluster map, one of which was not running when the cluster was bootstrapped,
  when it starts and the map binds its name to it,
  then it starts from the state that belongs to the partition's log, not from the newer map that it was sent: all replicas are equal at every entry.
defaults: bare
nodes: 5
late: [node5]
tuning: {lazy-flush: 0s, inflight-appends-max: 1, append-entries-max: 1}
clients: 20/s
steps:
  - at: 2s
    start: node5
  - at: 8s
    check: {running: node5}
  - at: 8s
    get: {key: key-0, through: node5, answer: ok}
  - at: 9s
    crash: {node: node5, loses: everything, restart: 500ms}
duration: 14s
