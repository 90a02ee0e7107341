about: |-
  Given three nodes under load, whose partitions split and merge,
  when the nodes' logs are damaged one after another, each a few seconds after the previous node has restarted empty,
  then no acknowledged write is lost, and all nodes are complete in the end.
defaults: bare
partitions: 2
clients: {rate: 100/s, keys: 6, sets: 5, deletes: 1, gets: 5}
tuning: {log-min: 4kB, log-retain: 16kB}
steps:
  - {at: 2s, disk: {node: node3, fault: bit-rot-log}}
  - {at: 2s, crash: {node: node3, loses: nothing, restart: 200ms}}
  - {at: 7s, disk: {node: node1, fault: bit-rot-log}}
  - {at: 7s, crash: {node: node1, loses: nothing, restart: 200ms}}
  - {at: 7300ms, scale: 4}
  - {at: 13s, disk: {node: node2, fault: bit-rot-log}}
  - {at: 13s, crash: {node: node2, loses: nothing, restart: 200ms}}
  - {at: 13300ms, scale: 2}
  - {at: 20s, disk: {node: node1, fault: bit-rot-log}}
  - {at: 20s, crash: {node: node1, loses: tail, restart: 200ms}}
duration: 30s
expect: {acknowledged-min: 500}
