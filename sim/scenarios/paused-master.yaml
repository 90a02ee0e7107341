about: |-
  Given a master that is paused for longer than every timeout (a long garbage collection, a migrated virtual machine),
  when it continues and is immediately queried for a value that was written meanwhile,
  then it responds with the new value or not at all: it does not trust its own clock (etcd 3.5, Jepsen 2022).
defaults: bare
clients: 50/s
steps:
  - at: 1s
    set: {key: k, value: old, through: node1, answer: ok}
  - at: 2s
    pause: {node: node1, for: 10s}
  - at: 7s
    set: {key: k, value: new, through: node2, timeout: 10s, answer: ok}
  # Sent while the master is paused, and handled when it resumes.
  - at: 11990ms
    get: {key: k, through: node1, timeout: 8s, answer: value:new}
  - at: 12s
    get: {key: k, through: node1, timeout: 8s, answer: value:new}
  - at: 20s
    pause: {node: master of 0, for: 900ms}
  - at: 22s
    pause: {node: master of 0, for: 1100ms}
duration: 35s
