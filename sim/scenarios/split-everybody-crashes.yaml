about: |-
  Given three nodes, the first of which has just split its replica,
  when all lose power at once, and again at the next split,
  then nodes that had the right half still have it, and the others create the same one.
defaults: bare
clients: {rate: 100/s, keys: 50, retries: 2}
steps:
  - {at: 1s, scale: 4}
  - {on: split-applied, crash-all: {loses: everything, restart: 200ms}}
  - {on: split-applied, nth: 5, delay: 200us, crash-all: {loses: tail, restart: 200ms}}
  - {at: 2s, check: {partitions: 4, within: 18s}}
duration: 22s
