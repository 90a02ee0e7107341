about: |-
  Given three nodes that start alike,
  when the bootstrap member loses its disk before anybody else has the first map,
  then the others found that same cluster with its successor, which joins under the old name.
defaults: bare
alike: {expected: 3}
replicas: 3
tuning: {replace-after: 2s}
steps:
  - {at: 0s, start: node1}
  - {at: 0s, start: node2}
  - {at: 1s, start: node3}
  - {on: bootstrapped, wipe: it}
  - at: 2s
    set: {key: k, value: v, through: node3, timeout: 8s, answer: ok}
duration: 10s
