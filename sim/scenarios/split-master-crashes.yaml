about: |-
  Given partitions that split,
  when a master loses power as soon as the split is in its log, is known to be committed, or has been carried out,
  then the right half has one state, and a single first master or another one after an election.
defaults: bare
clients: {rate: 100/s, keys: 50, retries: 2}
steps:
  - {at: 1s, scale: 8}
  - {on: split-appended, crash: {node: it, loses: everything, restart: 300ms}}
  - {on: split-committed, nth: 4, crash: {node: it, loses: everything, restart: 300ms}}
  - {on: split-applied, nth: 8, crash: {node: it, loses: everything, restart: 300ms}}
  - {on: split-applied, nth: 12, crash: {node: it, loses: nothing, restart: 1ms}}
  - {at: 2s, check: {partitions: 8, within: 18s}}
duration: 22s
