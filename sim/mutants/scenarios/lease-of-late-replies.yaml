about: |-
  Given a master that reads under a lease and receives the others' responses a second and a half late,
  when they no longer receive its messages and elect another master,
  then its lease has expired by then: it counts from the time of the request, not of the response.
defaults: bare
tuning: {heartbeat: 1s, election-timeout-min: 3s, election-timeout-max: 3050ms, clock-drift-percent-max: 1}
network: {cut-noticed: 30s}
clients: {rate: 200/s, keys: 1, sets: 1, deletes: 0, gets: 1, timeout: 200ms..1s}
steps:
  - {at: 2s, link: {from: all, to: node1, delay: 1500ms}}
  - {at: 12s, cut-one-way: {from: [node1], to: [node2, node3]}}
  - {at: 22s, heal: }
duration: 30s
