about: |-
  Given a copy of a slave that members reject, and that a supervisor restarts more often than a disk records its starts,
  when the slave is down, and every member that rejected the copy has been restarted,
  then the copy still does not take the slave's place.
defaults: bare
steps:
  - at: 1s
    copy: node3
  - at: 45s
    crash: {node: node1, loses: nothing, restart: 500ms}
  - at: 48s
    crash: {node: node2, loses: nothing, restart: 500ms}
  - at: 51s
    crash: {node: node3, loses: nothing}
  - at: 52s
    crash: {node: node1, loses: nothing, restart: 500ms}
  - at: 55s
    crash: {node: node2, loses: nothing, restart: 500ms}
  - at: 62s
    start: node3
  - at: 68s
    check: {running: node3}
  - at: 68s
    set: {key: k, value: v, through: node3, answer: ok}
duration: 72s
