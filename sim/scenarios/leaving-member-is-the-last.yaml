about: |-
  Given a member that is leaving,
  when the only member that could take its place is lost,
  then it stays, says so, and continues with all keys, and accepts plans and new nodes.
defaults: bare
nodes: 5
joiners: [node4, node5]
replicas: 3
partitions: 2
tuning: {replace-after: 3s}
clients: {rate: 20/s}
steps:
  - {at: 1s, start: node4}
  - {at: 2s, set: {key: k, value: v, through: node1, answer: ok}}
  - {at: 4s, leave: {node: node1, through: node1}}
  - {at: 4100ms, lose: node4}
  - {at: 15s, scale: 4}
  - {at: 15s, check: {partitions: 4, within: 20s}}
  - {at: 36s, start: node5}
  - {at: 40s, get: {key: k, through: node5, answer: "value:v"}}
duration: 42s
