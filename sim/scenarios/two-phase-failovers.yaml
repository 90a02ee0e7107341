about: |-
  Given transactions across partitions,
  when a participant or the coordinator fails after each phase, and then all nodes lose power,
  then the history is strictly serializable, and no lock remains.
defaults: bare
partitions: 2
groups: [[node1, node2, node3], [node2, node3, node1]]
turn: 200us
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms}
duration: 7s
steps:
  - at: 0s
    list-append: 40/s
  - on: prepare-applied
    partition: 1
    crash: {node: it, restart: 300ms}
  - on: fetch-sent
    from: 1s
    pause: {node: master of 0, for: 1s}
  - on: decide-appended
    from: 2500ms
    isolate: it
  - after: 1s
    heal:
  - on: decide-applied
    from: 4s
    crash: {node: it, restart: 300ms}
  - on: commit-appended
    from: 5500ms
    crash-all: {loses: everything, restart: 100ms}
