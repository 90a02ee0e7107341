about: |-
  Given four nodes and three replicas,
  when one node crashes soon after each start, and is never absent long enough to be replaced for a single absence,
  then the absences add up: other nodes get its replicas, and another machine can be lost while it is down.
defaults: bare
nodes: 4
replicas: 3
partitions: 4
tuning: {replace-after: 10s, probe-interval: 200ms, probe-timeout: 50ms}
steps:
  - {at: 2s, crash: {node: node3, restart: 7s}}
  - {at: 11s, crash: {node: node3, restart: 7s}}
  - {at: 20s, crash: {node: node3, restart: 7s}}
  - {at: 29s, crash: {node: node3, restart: 7s}}
  - {at: 38s, crash: {node: node3, restart: 7s}}
  - {at: 47s, crash: {node: node3, restart: 7s}}
  - {at: 56s, crash: node3}
  - {at: 61s, crash: node2}
  - {at: 63s, set: {key: a, value: v, through: node1, answer: ok}}
  - {at: 63s, set: {key: b, value: v, through: node1, answer: ok}}
  - {at: 63s, set: {key: c, value: v, through: node1, answer: ok}}
  - {at: 63s, set: {key: d, value: v, through: node1, answer: ok}}
  - {at: 63s, set: {key: e, value: v, through: node1, answer: ok}}
  - {at: 63s, set: {key: f, value: v, through: node1, answer: ok}}
duration: 69s
expect: {lost: [node2, node3]}
