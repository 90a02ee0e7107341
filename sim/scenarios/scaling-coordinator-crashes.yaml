about: |-
  Given a running plan,
  when the coordinator dies each time its log has a command of the plan: split, seal, join, merged, finish,
  then the next coordinator continues from there, because every decision is in the map.
defaults: bare
nodes: 5
partitions: 4
replicas: 3
clients: {rate: 100/s, keys: 50, retries: 2}
steps:
  - {at: 1s, scale: 8}
  - {on: map-scale-committed, crash: {node: coordinator, loses: everything, restart: 1s}}
  - {on: map-split-appended, crash: {node: it, loses: everything, restart: 1s}}
  - {on: map-split-committed, nth: 3, crash: {node: coordinator, loses: tail, restart: 1s}}
  - {at: 2s, check: {partitions: 8, within: 18s}}
  - {at: 20s, scale: 2}
  - {on: map-seal-appended, crash: {node: it, loses: everything, restart: 1s}}
  - {on: map-commit-merge-appended, crash: {node: it, loses: everything, restart: 1s}}
  - {on: map-commit-merge-committed, nth: 6, crash: {node: coordinator, loses: tail, restart: 1s}}
  - {on: map-merged-appended, crash: {node: it, loses: everything, restart: 1s}}
  - {on: map-finish-appended, from: 20s, crash: {node: it, loses: everything, restart: 1s}}
  - {at: 21s, check: {partitions: 2, within: 39s}}
duration: 62s
