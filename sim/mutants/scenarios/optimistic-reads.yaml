about: |-
  Given four partitions, and messages that are sometimes late,
  when MGET reads keys without locks while transactions change them,
  then the history has no cycle.
defaults: bare
nodes: 3
partitions: 4
network: {tail: 1/30, tail-max: 50ms}
duration: 2s
steps:
  - {at: 0ms, list-append: 150/s}
