about: |-
  Given a master that reads under a lease and receives the others' messages a second late,
  when it hands its mastership back to the preferred node, which the others elect at once,
  then it no longer reads under its lease, although it has not heard of the new master yet.
defaults: bare
tuning: {heartbeat: 1s, election-timeout-min: 3s, election-timeout-max: 4s, clock-drift-percent-max: 1}
clients: {rate: 200/s, keys: 1, sets: 1, deletes: 0, gets: 1, timeout: 200ms..1s}
steps:
  - {at: 1s, crash: {node: node1, restart: 8s}}
  - {at: 8s, link: {from: all, to: master of 0, delay: 1s}}
duration: 25s
