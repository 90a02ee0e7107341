about: |-
  Given clients that retry increments in slots through other nodes, give some up, and send old duplicates late,
  when responses are lost and the master crashes,
  then no increment is applied twice, and none after a later one of its slot.
defaults: bare
store: {workloads: [slots], rate: 200/s, timeout: 200ms..400ms}
steps:
  - {at: 500ms, isolate: {node: node2, direction: in}}
  - {at: 1200ms, heal: }
  - {at: 2s, crash: {node: master of 0, restart: 100ms}}
duration: 3s
