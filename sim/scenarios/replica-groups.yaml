about: |-
  Given nine members in three replica groups, under load,
  when one leaves, so that its group is dissolved, and the coordinator crashes while replicas move, and then two join,
  then there are three groups again, and those without a left-over member have one master each.
defaults: bare
nodes: 11
auto: true
replicas: 3
joiners: [node4, node5, node6, node7, node8, node9, node10, node11]
tuning: {split-after: 2s, heartbeat: 200ms}
clients: {rate: 10/s, keys: 50, retries: 2}
steps:
  - {at: 0s, start: node4}
  - {at: 0s, start: node5}
  - {at: 0s, start: node6}
  - {at: 0s, start: node7}
  - {at: 0s, start: node8}
  - {at: 0s, start: node9}
  - {at: 3s, check: {partitions: 8, within: 10s}}
  - {at: 18s, leave: node5}
  - {at: 19500ms, crash: {node: coordinator, restart: 2s}}
  - {at: 24s, start: node10}
  - {at: 25s, start: node11}
duration: 28s
expect: {acknowledged-min: 100}
