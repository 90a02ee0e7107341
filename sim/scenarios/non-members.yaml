about: |-
  Given peers that are not members, some of which claim to belong to the cluster,
  when they connect to every node, send random, damaged and replayed frames, and leave,
  then no node crashes, no master changes, clients are served, and nothing is left behind.
defaults: bare
clients: 50/s
steps:
  - {at: 500ms, non-members: {node: master of 0, count: 4, for: 7s}}
  - {at: 1s, non-members: {node: slave of 0, count: 4, for: 3s}}
  - {at: 3s, non-members: {node: coordinator, count: 4, for: 2s}}
  - {at: 4s, set: {key: k, value: v, through: master of 0, timeout: 1s, answer: ok}}
  - {at: 9s, get: {key: k, through: slave of 0, timeout: 1s, answer: "value:v"}}
duration: 10s
expect: {acknowledged-min: 200, master-changes-max: 0}
