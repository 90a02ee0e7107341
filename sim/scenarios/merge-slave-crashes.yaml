about: |-
  Given partitions that are being merged,
  when slaves die before they have the seal, between seal and merge, and while they absorb their replica of the neighbour,
  then each slave has both halves in the end, from its logs or from a snapshot.
defaults: bare
partitions: 8
clients: {rate: 100/s, keys: 50, retries: 2}
steps:
  - {at: 1s, scale: 1}
  - {on: seal-appended, crash: {node: slave of 0, loses: everything, restart: 500ms}}
  - {on: map-commit-merge-committed, crash: {node: slave of 0, loses: everything, restart: 500ms}}
  - {on: absorb-appended, nth: 4, crash: {node: slave of 0, loses: everything, restart: 500ms}}
  - {on: absorb-committed, nth: 8, crash: {node: slave of 0, loses: tail, restart: 1ms}}
  - {on: absorb-applied, nth: 10, crash: {node: slave of 0, loses: everything, restart: 200ms, effects: 1}}
  - {at: 2s, check: {partitions: 1, within: 38s}}
duration: 42s
