about: |-
  Given elections with close rivals,
  when voters lose power right after sending their vote, restart within a fraction of a millisecond, and are asked again in the same term,
  then none votes twice in a term: a vote is on the disk before it is sent.
defaults: bare
nodes: 5
tuning: {election-timeout-min: 300ms, election-timeout-max: 320ms, heartbeat: 50ms}
network: {delay: 2ms, jitter: 5ms}
clients: 20/s
steps:
  - {at: 1s, crash: {node: master of 0, restart: 1500ms}}
  - {at: 4s, crash: {node: master of 0, restart: 1500ms}}
  - {at: 7s, crash: {node: master of 0, restart: 1500ms}}
  - {at: 10s, crash: {node: master of 0, restart: 1500ms}}
  - {on: voted, partition: 0, nth: 1, crash: {node: it, loses: everything, restart: 300us}}
  - {on: voted, partition: 0, nth: 2, crash: {node: it, loses: everything, restart: 1ms}}
  - {on: voted, partition: 0, nth: 4, crash: {node: it, loses: everything, restart: 100us}}
  - {on: voted, partition: 0, nth: 5, crash: {node: it, loses: everything, restart: 3ms}}
  - {on: voted, partition: 0, nth: 7, crash: {node: it, loses: everything, restart: 500us}}
  - {on: voted, partition: 0, nth: 10, crash: {node: it, loses: everything, restart: 2ms}}
  - at: 13s
    check: {one-master: 0, within: 10s}
duration: 20s
