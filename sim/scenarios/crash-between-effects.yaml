about: |-
  Given a busy cluster,
  when masters and slaves die between any two effects of one turn (a batch, a frame, a response),
  then every guarantee holds: entries are persisted before messages are sent, and sent before they are applied.
defaults: bare
partitions: 2
clients: {rate: 200/s, retries: 1}
steps:
  - {at: 1s, crash: {node: master of 0, effects: 1, loses: everything, restart: 200ms}}
  - {at: 3s, crash: {node: master of 0, effects: 2, loses: everything, restart: 200ms}}
  - {at: 5s, crash: {node: master of 1, effects: 3, loses: everything, restart: 100ms}}
  - {at: 7s, crash: {node: slave of 0, effects: 1, loses: everything, restart: 100ms}}
  - {at: 9s, crash: {node: slave of 1, effects: 2, loses: tail, restart: 100ms}}
  - {at: 11s, crash: {node: any, effects: 5, loses: tail, restart: 100ms}}
  - {at: 13s, crash: {node: any, effects: 4, loses: everything, restart: 1s}}
duration: 18s
expect: {acknowledged-min: 500}
