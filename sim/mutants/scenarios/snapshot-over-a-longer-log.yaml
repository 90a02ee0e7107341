about: |-
  Given an isolated master whose uncommitted log is longer than the compacted log of its successor,
  when it returns and installs a snapshot,
  then it discards that log.
defaults: bare
tuning: {log-retain: 1B, log-min: 1B, lazy-flush: 1ms}
network: {cut-noticed: 2s}
steps:
  - {at: 1s, isolate: node1}
  - {after: 50ms, set: {key: k, value: lost1, through: node1, timeout: 500ms}}
  - {after: 50ms, set: {key: k, value: lost2, through: node1, timeout: 500ms}}
  - {after: 50ms, set: {key: k, value: lost3, through: node1, timeout: 500ms}}
  - {after: 50ms, set: {key: k, value: lost4, through: node1, timeout: 500ms}}
  - {after: 50ms, set: {key: k, value: lost5, through: node1, timeout: 500ms}}
  - {after: 50ms, set: {key: k, value: lost6, through: node1, timeout: 500ms}}
  - {after: 50ms, set: {key: k, value: lost7, through: node1, timeout: 500ms}}
  - {after: 50ms, set: {key: k, value: lost8, through: node1, timeout: 500ms}}
  - {at: 6s, set: {key: k, value: kept, through: node2, answer: ok}}
  - {at: 15s, heal: }
duration: 20s
