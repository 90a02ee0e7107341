about: |-
  Given partitions that are being merged,
  when a master dies at every step: when the seal is appended and applied, and when the neighbour's absorption is appended and applied,
  then a sealed partition is either merged or unsealed, and nothing is lost in between.
defaults: bare
partitions: 8
clients: {rate: 100/s, keys: 50, retries: 2}
steps:
  - {at: 1s, scale: 1}
  - {on: seal-appended, crash: {node: it, loses: everything, restart: 300ms}}
  - {on: seal-committed, nth: 5, crash: {node: it, loses: everything, restart: 300ms}}
  - {on: seal-applied, nth: 8, crash: {node: it, loses: tail, restart: 300ms}}
  - {on: absorb-appended, crash: {node: it, loses: everything, restart: 300ms}}
  - {on: absorb-committed, nth: 5, crash: {node: it, loses: everything, restart: 300ms}}
  - {on: absorb-applied, nth: 8, crash: {node: it, loses: everything, restart: 300ms}}
  - {on: absorb-applied, nth: 12, crash: {node: it, loses: nothing, restart: 1ms}}
  - {at: 2s, check: {partitions: 1, within: 38s}}
duration: 42s
