about: |-
  Given partitions that are locked most of the time,
  when they are split,
  then each split waits for a release, and the plan completes.
defaults: bare
nodes: 1
partitions: 2
disk: 10ms..20ms
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms}
duration: 1500ms
steps:
  - at: 0s
    list-append: 200/s
  - on: decide-applied
    scale: 4
