about: |-
  Given clients that write and read keys with a time to live, and a slave that lags,
  when the master's wall clock jumps an hour ahead, and later an hour back,
  then no key ends early or comes back, and every replica shows what the log says.
defaults: bare
store: {workloads: [transactions, expiry], rate: 150/s}
steps:
  - {at: 0s, link: {from: node1, to: node3, delay: 30ms}}
  - {at: 1s, wall-clock: {node: master of 0, ahead: 1h}}
  - {at: 2500ms, wall-clock: {node: master of 0, behind: 1h}}
duration: 4s
