about: |-
  Given writes whose master dies after it has committed them and before it has responded,
  when the node that took the request sends them to the next master with the same number,
  then each is applied once, and the client gets the first result.
defaults: bare
partitions: 2
clients: {rate: 100/s, keys: 12, timeout: 5s..10s, retries: 2}
steps:
  - {on: committed, partition: 0, node: node1, nth: 50, crash: {node: it, loses: nothing, restart: 4s}}
  - {on: committed, partition: 1, nth: 200, crash: {node: it, loses: everything, restart: 2s}}
  - {at: 12s, crash: {node: master of 0, effects: 2, loses: nothing, restart: 2s}}
  - {at: 16s, crash: {node: master of 1, effects: 3, loses: tail, restart: 2s}}
duration: 25s
expect: {acknowledged-min: 500}
