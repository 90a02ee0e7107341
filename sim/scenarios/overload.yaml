about: |-
  Given ten times more requests than the master can serve, for three seconds,
  when the load returns to normal,
  then all rejected requests have changed nothing, and the cluster responds at once: it has fully recovered from the overload.
defaults: bare
tuning: {requests-max: 50}
clients: {rate: 1000/s, keys: 50, timeout: 500ms..1s}
steps:
  - at: 1s
    slow: {node: node1, factor: 200, for: 3s}
  - at: 8s
    set: {key: k, value: v, through: node1, timeout: 1s, answer: ok}
  - at: 8s
    get: {key: k, through: node2, timeout: 1s}
duration: 10s
expect: {acknowledged-min: 2000}
