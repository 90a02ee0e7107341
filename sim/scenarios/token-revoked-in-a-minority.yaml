about: |-
  Given a partition whose nodes are cut off from the coordinator, when a token is revoked,
  then the partition keeps serving, and the revocation is confirmed only once the partition has heard of it.
defaults: bare
nodes: 6
partitions: 2
groups: [[node1, node2, node3], [node4, node5, node6]]
steps:
  - at: 500ms
    add-token: {name: web, through: node1}
  - at: 1500ms
    cut: [[node1, node2, node3], [node4, node5, node6]]
  - at: 1600ms
    revoke-token: {name: web, through: node1}
  # "b" is in partition 1
  - at: 2500ms
    set: {key: b, value: served, through: node5, answer: ok}
  - at: 3s
    heal:
duration: 6s
