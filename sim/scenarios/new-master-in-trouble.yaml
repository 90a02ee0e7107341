about: |-
  Given masters that have just won their election,
  when each of them is cut off, paused or killed at that moment,
  then the next one has every committed entry, and the last one serves clients.
defaults: bare
nodes: 5
tuning: {election-timeout-min: 300ms, election-timeout-max: 600ms, heartbeat: 50ms}
clients: 100/s
steps:
  - {at: 1s, crash: {node: node1, restart: 15s}}
  - {on: won, partition: 0, nth: 1, isolate: it}
  - {on: won, partition: 0, nth: 2, pause: {node: it, for: 2s}}
  - {on: won, partition: 0, nth: 3, isolate: {node: it, direction: out}}
  - {at: 8s, heal: }
  - {on: won, partition: 0, nth: 4, delay: 1ms, crash: {node: it, loses: everything, restart: 2ms}}
  - {on: won, partition: 0, nth: 5, isolate: {node: it, direction: in}}
  - {at: 14s, heal: }
  - at: 16s
    check: {one-master: 0, within: 10s}
duration: 25s
