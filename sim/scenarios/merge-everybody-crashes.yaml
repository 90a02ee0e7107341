about: |-
  Given two partitions that are being merged,
  when all nodes lose power after the right one was sealed, after the merge was decided, and after the first node has merged them,
  then they are one partition in the end, with all the data of both.
defaults: bare
partitions: 4
clients: {rate: 100/s, keys: 50, retries: 2}
steps:
  - {at: 1s, scale: 1}
  - {on: seal-applied, crash-all: {loses: everything, restart: 200ms}}
  - {on: map-commit-merge-committed, crash-all: {loses: everything, restart: 200ms}}
  - {on: absorb-applied, nth: 2, crash-all: {loses: everything, restart: 200ms}}
  - {on: map-merged-appended, nth: 4, crash-all: {loses: tail, restart: 200ms}}
  - {at: 2s, check: {partitions: 1, within: 38s}}
duration: 42s
