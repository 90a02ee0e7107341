about: |-
  Given a link of 20 kB/s to one slave and appends one at a time,
  when clients write more than that,
  then the master does not wait for the slow slave, and the slave catches up in the end.
defaults: bare
tuning: {inflight-appends-max: 1, append-entries-max: 1}
clients: {rate: 200/s, keys: 20}
steps:
  - at: 1s
    link: {from: node1, to: node3, bandwidth: 20kB/s, delay: 20ms, for: 10s}
  - at: 5s
    set: {key: k, value: v, through: node2, timeout: 1s, answer: ok}
  - at: 20s
    check: {caught-up: 0, within: 10s}
duration: 30s
expect: {acknowledged-min: 1000, master-changes-max: 0}
