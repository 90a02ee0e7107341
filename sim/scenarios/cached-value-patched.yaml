about: |-
  Given a response whose value is a view of the cache, as while it waits for a slow socket,
  when a command changes one byte of that key,
  then the response keeps its bytes. The last set hides the command from the linearizability check.
defaults: bare
tuning: {value-cache: 1MiB, lazy-flush: 1ms}
steps:
  - {at: 0s, set: {key: k, value: xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx}}
  - {at: 500ms, get: {key: k, through: node1, answer: ok}}
  - {at: 600ms, get: {key: k, through: node1, answer: ok}}
  - {at: 700ms, batch: {tag: k, calls: [{command: setrange k 40 y, reply: '80'}]}}
  - {at: 800ms, set: {key: k, value: new, answer: ok}}
duration: 1s
