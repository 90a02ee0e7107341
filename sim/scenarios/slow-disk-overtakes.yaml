about: |-
  Given a slave whose disk is a hundred times slower than its memory,
  when successive masters overwrite the same entries of its log while the first write is still in progress (etcd: async storage writes, append A-B-A),
  then the completion of the first flush does not confirm the later entries.
defaults: bare
tuning: {election-timeout-min: 300ms, election-timeout-max: 600ms, heartbeat: 50ms, append-entries-max: 2}
network: {cut-noticed: 50ms}
clients: {rate: 200/s, keys: 3}
steps:
  - {at: 1s, disk: {node: node3, fault: slow, factor: 300, for: 20s}}
  - {at: 2s, isolate: master of 0}
  - {at: 3500ms, heal: }
  - {at: 4s, isolate: master of 0}
  - {at: 5500ms, heal: }
  - {at: 6s, crash: {node: master of 0, loses: everything, restart: 500ms}}
  - {at: 8s, isolate: master of 0}
  - {at: 9s, heal: }
  - {on: won, partition: 0, nth: 2, pause: {node: it, for: 700ms}}
  - {on: won, partition: 0, nth: 4, isolate: it}
  - {after: 1s, heal: }
  - {at: 15s, crash: {node: node3, loses: everything, restart: 100ms}}
duration: 25s
