about: |-
  Given clients that retry increments through other nodes, and holders of locks that pause beyond their time,
  when responses are lost and the master crashes,
  then each counter shows the number of its increments, and no write with an old token is applied.
defaults: bare
store: {workloads: [counters, locks], rate: 200/s, timeout: 200ms..400ms}
steps:
  - {at: 500ms, isolate: {node: node2, direction: in}}
  - {at: 1200ms, heal: }
  - {at: 3s, crash: {node: master of 0, restart: 100ms}}
duration: 4s
