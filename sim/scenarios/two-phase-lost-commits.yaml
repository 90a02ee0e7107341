about: |-
  Given a commit record,
  when the commit for a participant is lost, first briefly and then for longer than any timeout of a batch,
  then the participant keeps its lock and the coordinator the effects, until the commit arrives.
defaults: bare
partitions: 2
groups: [[node1, node2, node3], [node2, node3, node1]]
turn: 200us
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms}
duration: 3s
steps:
  - at: 0s
    list-append: 50/s
  - on: decide-appended
    lose-frames: {to: node2, channel: kv, for: 230ms}
  - on: decide-appended
    from: 1s
    lose-frames: {to: node2, channel: kv, for: 1500ms}
