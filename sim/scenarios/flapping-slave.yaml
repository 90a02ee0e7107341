about: |-
  Given a slave whose links fail and recover repeatedly, so that gossip reports it dead and alive in turn,
  when that continues,
  then neither master nor voters change: membership is only a hint, and a quorum of votes decides.
defaults: bare
partitions: 4
tuning: {probe-interval: 600ms, probe-timeout: 200ms}
network: {cut-noticed: 500ms}
clients: 50/s
steps:
  - at: 1s
    flap: {groups: [node3, [node1, node2]], every: 5s, for: 40s}
  - at: 42s
    check: {master: node1}
  - at: 42s
    check: {caught-up: 0, within: 5s}
  # The quorum is still two of three voters.
  - at: 48s
    crash: {node: node2, loses: everything}
  - at: 48500ms
    set: {key: k, value: v, through: node3, timeout: 10s, answer: ok}
duration: 60s
