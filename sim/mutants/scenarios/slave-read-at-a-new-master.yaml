about: |-
  Given slow disks, and a value that was acknowledged just before the master died,
  when clients read through both slaves while one of them becomes the master,
  then they get that value, although the new master's commit index is behind at first.
defaults: bare
disk: 40ms..50ms
steps:
  - {at: 2s, set: {key: k, value: acknowledged, through: node1, answer: ok}}
  - {on: write-succeeded, from: 2s, crash: node1}
  - {on: won, partition: 0, from: 2s, delay: 5ms, get: {key: k, through: node2, answer: 'value:acknowledged'}}
  - {on: won, partition: 0, from: 2s, delay: 5ms, get: {key: k, through: node3, answer: 'value:acknowledged'}}
duration: 8s
