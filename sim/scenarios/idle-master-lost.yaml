about: |-
  Given an idle cluster whose partitions are all quiescent,
  when the master dies, is paused, or is silently cut off,
  then it is replaced as quickly as the master of a busy partition, and the next request finds the new one.
defaults: bare
partitions: 8
steps:
  - at: 5s
    set: {key: k, value: one, through: node3, answer: ok}
  - at: 10s
    crash: {node: node1, loses: nothing}
  - after: 400ms
    check: {one-master: 0, within: 200ms}
  - after: 0s
    set: {key: k, value: two, through: node3, timeout: 500ms, answer: ok}
  - at: 14s
    start-all:
  - at: 24s
    check: {master: node1}
  - at: 24s
    pause: {node: node1, for: 10s}
  - after: 3s
    set: {key: k, value: three, through: node3, timeout: 500ms, answer: ok}
  - at: 100s
    check: {master: node1}
  - at: 100s
    isolate: node1
  - after: 3s
    check: {no-master-among: [node1]}
  - after: 0s
    set: {key: k, value: four, through: node2, timeout: 500ms, answer: ok}
  - at: 105s
    heal:
  - at: 110s
    get: {key: k, through: node1, timeout: 500ms, answer: value:four}
duration: 115s
