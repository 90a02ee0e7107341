about: |-
  Given three nodes that know only one name, which also lists dead addresses,
  when all get new addresses at once while they run, and the name server is stale and then down,
  then they find each other as soon as the name is right again.
defaults: bare
replicas: 3
alike: {expected: 3}
steps:
  - {at: 0s, name: {dead: 2}}
  - {at: 0s, start: node1}
  - {at: 0s, start: node2}
  - {at: 0s, start: node3}
  - {at: 6s, set: {key: k, value: one, through: node2, answer: ok}}
  - {at: 7s, name-server: {fault: stale, for: 10s}}
  - {at: 8s, readdress: node1}
  - {at: 8s, readdress: node2}
  - {at: 8s, readdress: node3}
  - {at: 16s, name-server: {fault: failing, for: 6s}}
  - {at: 20s, get: {key: k, through: node3, timeout: 1s, answer: failed}}
  - {at: 30s, get: {key: k, through: node3, timeout: 2s, answer: ok}}
duration: 33s
