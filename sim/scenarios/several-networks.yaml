about: |-
  Given three nodes with five addresses each, of which only the last one can be reached from the others,
  when two of them get a new last address, and the third one is lost soon after it has told them,
  then the two reach each other, because they dial all addresses side by side.
defaults: bare
addresses: 5
steps:
  - {at: 1s, set: {key: k, value: one, through: node2, answer: ok}}
  - {at: 2s, readdress: node2}
  - {at: 2s, readdress: node3}
  - {at: 8s, crash: node1}
  - {at: 12s, set: {key: k, value: two, through: node2, timeout: 1s, answer: ok}}
duration: 15s
expect: {lost: [node1]}
