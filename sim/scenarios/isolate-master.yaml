about: |-
  Given three nodes under load,
  when the master is cut off from both slaves,
  then it steps down and rejects requests, the majority continues, and the healed cluster agrees with the majority.
clients: 50/s
steps:
  - at: 2s
    isolate: node1
  - at: 2100ms
    set: {key: k, value: perhaps, through: node1, timeout: 500ms, answer: unknown}
  - at: 2s
    check: {no-master-among: [node1], within: 4s}
  - at: 3s
    set: {key: k, value: majority, through: node2, timeout: 10s, answer: ok}
  - at: 8s
    set: {key: k, value: minority, through: node1, timeout: 1s, answer: unavailable}
  - at: 8s
    get: {key: k, through: node1, timeout: 1s, answer: unavailable}
  - at: 10s
    heal:
  - at: 12s
    get: {key: k, through: node1, timeout: 10s, answer: value:majority}
duration: 20s
expect: {acknowledged-min: 100}
