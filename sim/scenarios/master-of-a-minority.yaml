about: |-
  Given a master that is cut off from most replicas, with one slave on its side,
  when the others replace it at once and a value is changed there,
  then a local read at that slave is served with an age that counts from the last time when a majority confirmed the old master.
defaults: bare
nodes: 5
replicas: 5
network: {cut-noticed: 10ms}
steps:
  - {at: 5s, set: {key: k, value: old, through: node1, answer: ok}}
  - {at: 8s, cut: {groups: [[node1, node2], [node3, node4, node5]]}}
  - {after: 300ms, set: {key: k, value: new, through: node3, answer: ok}}
  - {after: 100ms, get: {key: k, through: node2, consistency: local, answer: 'value:old'}}
  - {after: 100ms, get: {key: k, through: node2, consistency: local}}
  - {after: 100ms, get: {key: k, through: node2, consistency: local}}
  - {at: 12s, heal: }
duration: 14s
