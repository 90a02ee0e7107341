about: |-
  Given a copy of a slave that members have rejected,
  when the slave is down for a while, and later a member that knows both is restarted,
  then the copy, which keeps trying to connect, does not take the slave's place.
defaults: bare
clients: {rate: 50/s, sets: 1, deletes: 0, gets: 0}
steps:
  - at: 1s
    copy: node3
  - at: 6s
    crash: {node: node3, loses: nothing, restart: 4s}
  - at: 14s
    crash: {node: node2, loses: nothing, restart: 500ms}
  - at: 20s
    check: {running: node3}
  - at: 20s
    set: {key: k, value: v, through: node3, answer: ok}
duration: 24s
