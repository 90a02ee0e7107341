about: |-
  Given three nodes,
  when two of them get new addresses while they run, and later the third one is lost,
  then the two have found each other by then, through the third one, and continue.
defaults: bare
steps:
  - {at: 1s, set: {key: k, value: one, through: node2, answer: ok}}
  - {at: 2s, readdress: node2}
  - {at: 2s, readdress: node3}
  - {at: 12s, crash: node1}
  - {at: 17s, set: {key: k, value: two, through: node2, timeout: 1s, answer: ok}}
  - {at: 17s, get: {key: k, through: node3, timeout: 1s, answer: ok}}
duration: 20s
expect: {lost: [node1]}
