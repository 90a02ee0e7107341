about: |-
  Given slow disks and lost responses, so that many forwarded writes are replicated but not acknowledged,
  when the master crashes, and the writes reach its successor before that has applied them,
  then none is applied a second time.
disk: 50ms..100ms
clients: {rate: 100/s, keys: 8, sets: 1, deletes: 0, gets: 1, timeout: 5s..10s}
steps:
  - {at: 1s, link: {from: node1, to: node3, drop: 1/4, for: 2s}}
  - {at: 3s, crash: {node: master of 0, loses: nothing, restart: 500ms}}
  - {at: 5s, crash: {node: master of 0, loses: nothing, restart: 500ms}}
duration: 7s
