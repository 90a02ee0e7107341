about: |-
  Given bursts of commands from many connections, which their origins batch, and a client that watches their keys,
  when responses are lost and the master crashes, while clients leave, time out and have their tokens revoked,
  then each command has its own outcome, revision and watch event.
defaults: bare
partitions: 1
store: {workloads: [collections], rate: 100/s}
duration: 1s
steps:
  - {at: 200ms, lose-frames: {to: any running, channel: kv, for: 200ms}}
  - {at: 700ms, crash: {node: master of 0, effects: 5, loses: tail, restart: 300ms}}
