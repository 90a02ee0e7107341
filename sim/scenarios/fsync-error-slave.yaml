about: |-
  Given a slave,
  when a flush of its disk fails, but its data are on the disk after a restart,
  then the slave stopped with the reason, and had acknowledged none of these data.
defaults: bare
clients: 100/s
steps:
  - at: 2s
    disk: {node: node2, fault: fsync-error-lands}
  - at: 3s
    check: {stopped: node2}
  - at: 4s
    start: node2
  - at: 6s
    crash: {node: node1, loses: everything, restart: 2s}
  - at: 6s
    set: {key: k, value: v, through: node3, timeout: 10s, answer: ok}
duration: 15s
expect: {ended: {node2: simulated fsync error}, acknowledged-min: 300}
