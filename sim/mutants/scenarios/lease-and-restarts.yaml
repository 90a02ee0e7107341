about: |-
  Given a master that reads under a lease,
  when it is cut off while the others restart and lose their lease promises from memory,
  then they elect no master before those promises would have expired.
defaults: bare
tuning: {heartbeat: 1s, election-timeout-min: 2s, election-timeout-max: 2050ms, clock-drift-percent-max: 1}
network: {cut-noticed: 30s}
clients: {rate: 200/s, keys: 1, sets: 1, deletes: 0, gets: 1, timeout: 200ms..1s}
steps:
  - {at: 5s, isolate: node1}
  - {at: 5s, crash: {node: node2, loses: nothing, restart: 1ms}}
  - {at: 5s, crash: {node: node3, loses: nothing, restart: 1ms}}
  - {at: 15s, heal: }
  - {at: 30300ms, isolate: node1}
  - {at: 30300ms, crash: {node: node2, loses: nothing, restart: 1ms}}
  - {at: 30300ms, crash: {node: node3, loses: nothing, restart: 1ms}}
  - {at: 40s, heal: }
duration: 50s
