about: |-
  Given logs that are truncated at once, and states that are stored some turns after their entries were applied,
  when all nodes repeatedly lose power in the middle of writes,
  then no log was truncated beyond the state on the disk: every acknowledged write is there.
defaults: bare
partitions: 2
tuning: {log-retain: 1B, log-min: 1B}
clients: {rate: 300/s, keys: 50, deletes: 1}
steps:
  - {on: write-succeeded, nth: 300, crash-all: {loses: everything, restart: 100ms}}
  - {on: write-succeeded, nth: 700, crash-all: {loses: everything, restart: 300ms}}
  - {on: write-succeeded, nth: 1000, crash-all: {loses: tail, restart: 10ms}}
  - at: 10s
    check: {one-master: 0, within: 10s}
duration: 15s
expect: {acknowledged-min: 1000}
