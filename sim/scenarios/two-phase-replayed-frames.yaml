about: |-
  Given transactions across partitions,
  when requests arrive again during and after their batch, and prepares and commits under later locks,
  then each transaction is applied once, and the locks of late prepares are aborted.
defaults: bare
partitions: 2
groups: [[node1, node2, node3], [node2, node3, node1]]
turn: 200us
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms}
duration: 800ms
steps:
  - at: 0s
    list-append: 200/s
  - at: 0s
    replay: {from: node3, to: node1, channel: kv, for: 400ms, delay: 1ms}
  - at: 0s
    replay: {from: node2, to: node1, channel: kv, for: 400ms, delay: 10ms}
  - at: 400ms
    replay: {from: node1, to: node2, channel: kv, for: 200ms, delay: 30ms}
