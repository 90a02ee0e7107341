# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: shrunk 13000874
about: |-
  Given the scenario of seed 13000874, reduced from 98 events to what breaks safety; then: 63 s after healing, partition 0 has 3 copies, but there are members for 4
defaults: bare
nodes: 5
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 3s, plan-patience: 5s, small-partition-bytes: 1, log-retain: 1B, log-min: 300B, lazy-flush: 200ms}
network: {delay: 95us, jitter: 200us, cut-noticed: 100ms}
disk: 50us..500us
turn: 200us
duration: 6s
steps:
  - id: 2
    at: 607052us
    scale: 1
  - id: 3
    at: 1347868us
    lose: {node: coordinator, replaced: 3689220us, declared: 2094308us}
  - id: 4
    at: 1930506us
    lose: any running
  - id: 7
    at: 3576719us
    disk: {node: any running, fault: read-error, for: 3s}
  - id: 100000
    at: 167040us
    set: {key: key-0, value: v0, through: node4, timeout: 1494157us}
  - id: 100002
    at: 366695us
    delete: {key: key-0, through: node1, timeout: 1901805us}
  - id: 100003
    at: 522068us
    get: {key: key-2, through: node4, timeout: 641830us}
  - id: 100004
    at: 623638us
    set: {key: key-2, value: v3, through: node5, timeout: 643620us}
  - id: 100005
    at: 643962us
    get: {key: key-2, through: node2, timeout: 2626962us}
  - id: 100007
    at: 738546us
    get: {key: key-1, through: node3, timeout: 351088us}
  - id: 100008
    at: 869439us
    get: {key: key-0, through: node1, timeout: 2206082us}
  - id: 100009
    at: 988080us
    delete: {key: key-2, through: node5, timeout: 1567392us}
  - id: 100010
    at: 1101038us
    get: {key: key-1, through: node4, timeout: 200196us}
  - id: 100033
    at: 3116666us
    get: {key: key-2, through: node4, timeout: 1383399us}
  - id: 100034
    at: 3172665us
    set: {key: key-1, value: v27, through: node5, timeout: 1086519us}
  - id: 100050
    at: 4550539us
    set: {key: key-0, value: v40, through: node2, timeout: 2095178us}
  - id: 100051
    at: 4550539us
    get: {key: key-0, through: node2, timeout: 2095178us, consistency: local}
  - id: 100054
    at: 4728584us
    get: {key: key-0, through: node5, timeout: 2084732us}
  - id: 100055
    at: 4923831us
    set: {key: key-0, value: v44, through: node5, timeout: 1090740us}
  - id: 100057
    at: 5086584us
    set: {key: key-2, value: v45, through: node2, timeout: 1886033us}
  - id: 100058
    at: 5104624us
    set: {key: key-2, value: v46, through: node5, timeout: 1065537us}
  - id: 100069
    at: 5846972us
    delete: {key: key-1, through: node5, timeout: 286844us}
