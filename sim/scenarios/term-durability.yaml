about: |-
  Given masters that are replaced again and again,
  when a node that has just won or lost a mastership loses power and restarts at once,
  then it never acts in a term older than its last one: the term is on the disk before any message of that term is sent.
defaults: bare
tuning: {election-timeout-min: 300ms, election-timeout-max: 600ms, heartbeat: 50ms}
clients: 50/s
steps:
  - {at: 1s, isolate: master of 0}
  - {at: 3s, heal: }
  - {on: won, partition: 0, nth: 1, crash: {node: it, loses: everything, restart: 300us}}
  - {on: won, partition: 0, nth: 2, crash: {node: it, loses: everything, restart: 1ms}}
  - {on: won, partition: 0, nth: 4, crash: {node: it, loses: everything, restart: 200ms}}
  - {on: deposed, partition: 0, nth: 1, crash: {node: it, loses: everything, restart: 500us}}
  - {on: deposed, partition: 0, nth: 3, crash: {node: it, loses: everything, restart: 2ms}}
  - {at: 6s, isolate: master of 0}
  - {at: 8s, heal: }
  - at: 10s
    check: {one-master: 0, within: 10s}
duration: 15s
