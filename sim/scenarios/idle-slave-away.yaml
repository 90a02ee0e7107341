about: |-
  Given an idle cluster,
  when a slave is away, so that its partitions become quiescent without it, and comes back,
  then it receives what was written meanwhile, whether or not its connections were closed, and no mastership changes.
defaults: bare
partitions: 8
steps:
  - at: 5s
    crash: {node: node3, loses: nothing}
  - at: 10s
    set: {key: k, value: one, through: node2, timeout: 500ms, answer: ok}
  - at: 20s
    start: node3
  - after: 3s
    check: {caught-up: 0}
  - after: 0s
    get: {key: k, through: node3, timeout: 500ms, answer: value:one}
  - at: 30s
    isolate: node3
  - at: 35s
    set: {key: k, value: two, through: node1, timeout: 500ms, answer: ok}
  - at: 38s
    heal:
  - after: 4s
    get: {key: k, through: node3, timeout: 500ms, answer: value:two}
duration: 45s
expect: {master-changes-max: 8}
