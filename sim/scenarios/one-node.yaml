about: |-
  Given a cluster of one node under load,
  when it loses power right after a write was acknowledged, again and again,
  then every acknowledged write is there after the restart: no write is acknowledged before its flush (etcd 14370).
nodes: 1
partitions: 4
clients: {rate: 200/s, retries: 1}
steps:
  - {on: write-succeeded, nth: 50, crash: {node: it, loses: everything, restart: 50ms}}
  - {on: write-succeeded, nth: 150, crash: {node: it, loses: everything, restart: 1ms}}
  - {on: write-succeeded, nth: 300, crash: {node: it, loses: everything, restart: 500us}}
  - {on: write-succeeded, nth: 400, crash: {node: it, loses: tail, restart: 2s}}
duration: 10s
expect: {acknowledged-min: 500}
