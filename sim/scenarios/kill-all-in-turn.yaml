about: |-
  Given five nodes under load,
  when each is killed in turn and restarted before the cluster has recovered, losing its unflushed writes,
  then no acknowledged write is lost (Redis-Raft 2020: total loss on failover).
defaults: bare
nodes: 5
partitions: 2
clients: {rate: 100/s, retries: 2}
steps:
  - {at: 1s, crash: {node: node1, loses: everything, restart: 800ms}}
  - {after: 500ms, crash: {node: node2, loses: everything, restart: 800ms}}
  - {after: 500ms, crash: {node: node3, loses: everything, restart: 800ms}}
  - {after: 500ms, crash: {node: node4, loses: everything, restart: 800ms}}
  - {after: 500ms, crash: {node: node5, loses: everything, restart: 800ms}}
  - {after: 500ms, crash: {node: master of 0, loses: everything, restart: 800ms}}
  - {after: 500ms, crash: {node: master of 1, loses: everything, restart: 800ms}}
  - {after: 500ms, crash: {node: coordinator, loses: everything, restart: 800ms}}
  - at: 10s
    check: {one-master: 1, within: 10s}
duration: 15s
expect: {acknowledged-min: 200}
