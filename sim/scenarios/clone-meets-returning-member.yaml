about: |-
  Given a copy of a slave's disk, and a member that was down at the slave's last start,
  when that member is back while the slave is down, and connects to the copy, which another member rejects,
  then the slave is not rejected when it comes back.
defaults: bare
steps:
  - {at: 1s, image: {node: node3, as: old}}
  - {at: 2s, crash: {node: node2, loses: nothing}}
  - {at: 3s, crash: {node: node3, loses: nothing, restart: 500ms}}
  - {at: 8s, crash: {node: node3, loses: nothing}}
  - {at: 9s, start: node2}
  - {at: 12s, copy: {node: node3, from: old}}
  - {at: 20s, start: node3}
  - {at: 26s, check: {running: node3}}
  - {at: 26s, set: {key: k, value: v, through: node3, answer: ok}}
duration: 30s
