about: |-
  Given writes that a node forwarded to the master, whose frames were recorded and whose results have been acknowledged,
  when the node has written again, so that those results are dropped, and the old frames are delivered a second time,
  then none of them is applied, although nothing records any more that they were: the newest value stays.
defaults: bare
steps:
  - {at: 1s, replay: {from: node2, to: node1, channel: kv, for: 1s, delay: 5s}}
  - {at: 1010ms, set: {key: k, value: old-0, through: node2, timeout: 900ms}}
  - {at: 1020ms, set: {key: k, value: old-1, through: node2, timeout: 900ms}}
  - {at: 1030ms, set: {key: k, value: old-2, through: node2, timeout: 900ms}}
  - {at: 1040ms, set: {key: k, value: old-3, through: node2, timeout: 900ms}}
  - {at: 1050ms, set: {key: k, value: old-4, through: node2, timeout: 900ms}}
  - {at: 1060ms, set: {key: k, value: old-5, through: node2, timeout: 900ms}}
  - {at: 1070ms, set: {key: k, value: old-6, through: node2, timeout: 900ms}}
  - {at: 1080ms, set: {key: k, value: old-7, through: node2, timeout: 900ms}}
  - {at: 1090ms, set: {key: k, value: old-8, through: node2, timeout: 900ms}}
  - {at: 1100ms, set: {key: k, value: old-9, through: node2, timeout: 900ms}}
  - {at: 1110ms, set: {key: k, value: old-10, through: node2, timeout: 900ms}}
  - {at: 1120ms, set: {key: k, value: old-11, through: node2, timeout: 900ms}}
  - {at: 1130ms, set: {key: k, value: old-12, through: node2, timeout: 900ms}}
  - {at: 1140ms, set: {key: k, value: old-13, through: node2, timeout: 900ms}}
  - {at: 1150ms, set: {key: k, value: old-14, through: node2, timeout: 900ms}}
  - {at: 1160ms, set: {key: k, value: old-15, through: node2, timeout: 900ms}}
  - {at: 1170ms, set: {key: k, value: old-16, through: node2, timeout: 900ms}}
  - {at: 1180ms, set: {key: k, value: old-17, through: node2, timeout: 900ms}}
  - {at: 1190ms, set: {key: k, value: old-18, through: node2, timeout: 900ms}}
  - {at: 1200ms, set: {key: k, value: old-19, through: node2, timeout: 900ms}}
  - {at: 4s, set: {key: k, value: new, through: node2, timeout: 2s, answer: ok}}
  - {at: 8s, get: {key: k, through: node3, answer: value:new}}
duration: 11s
