about: |-
  Given two slaves that lose the state of a partition just after the coordinator has chosen to seal it for a merge,
  when its master dies as soon as it has absorbed the partition,
  then others continue with its keys: the merge waited until they had them.
defaults: bare
partitions: 2
tuning: {value-cache: 0B, lazy-flush: 1ms}
steps:
  - {at: 1s, set: {key: a, value: v, through: node1, answer: ok}}
  - {at: 2s, disk: {node: node2, fault: read-error, for: 2500ms}}
  - {at: 2s, disk: {node: node3, fault: read-error, for: 2500ms}}
  # Each failed read makes the master send the state again: the first time at once, the second time after five seconds.
  - {at: 2100ms, get: {key: a, through: node2, consistency: local}}
  - {at: 2100ms, get: {key: a, through: node3, consistency: local}}
  - {at: 4s, scale: 1}
  # No earlier: the coordinator does not seal a partition whose replicas it knows to be incomplete.
  - {on: map-seal-appended, get: {key: a, through: node2, consistency: local}}
  - {on: map-seal-appended, get: {key: a, through: node3, consistency: local}}
  - {on: absorb-applied, crash: {node: it, restart: 12s}}
  - {on: absorb-applied, delay: 3s, get: {key: a, through: node2, timeout: 5s, answer: "value:v"}}
duration: 25s
