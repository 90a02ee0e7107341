about: |-
  Given a master that is stopped gracefully,
  when clients continue to send requests,
  then it transfers its leadership before it stops, no write waits for an election, and it comes back as master.
clients: {rate: 50/s, retries: 1}
steps:
  - at: 2s
    stop: node1
  - at: 2500ms
    set: {key: k, value: v, through: node2, timeout: 300ms, answer: ok}
  - at: 6s
    check: {stopped: node1}
  - at: 7s
    start: node1
  - at: 7s
    check: {master: node1, within: 10s}
duration: 20s
expect: {acknowledged-min: 200, master-changes-max: 2}
