about: |-
  Given a write that a cut-off master has appended to its log,
  when the client gets a response,
  then the outcome is unknown, never "unchanged"; if the same client retries, only one value is there in the end.
defaults: bare
steps:
  - at: 1s
    isolate: node1
  - at: 1010ms
    set: {key: k, value: first, through: node1, timeout: 300ms, answer: unknown}
  - at: 1020ms
    delete: {key: k, through: node1, timeout: 300ms, answer: unknown}
  - at: 2s
    set: {key: k, value: second, through: node2, timeout: 10s, answer: ok}
  - at: 8s
    heal:
  - at: 10s
    get: {key: k, through: node1, timeout: 10s, answer: value:second}
duration: 20s
