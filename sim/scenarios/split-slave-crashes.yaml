about: |-
  Given partitions that split,
  when one slave after the other dies before, during and after the split of its replica, or its disk stalls,
  then it finds the split in its log, and carries it out once.
defaults: bare
partitions: 2
clients: {rate: 100/s, keys: 50, retries: 2}
steps:
  - {at: 1s, scale: 16}
  - {on: split-appended, crash: {node: slave of 0, loses: everything, restart: 500ms}}
  - {on: split-committed, nth: 3, crash: {node: slave of 1, loses: tail, restart: 200ms}}
  - {on: split-applied, nth: 5, disk: {node: slave of 0, fault: stall, for: 1s}}
  - {on: split-applied, nth: 9, crash: {node: slave of 0, loses: everything, restart: 1ms, effects: 1}}
  - {at: 2s, check: {partitions: 16, within: 18s}}
duration: 22s
