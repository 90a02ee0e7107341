about: |-
  Given a bootstrap member that is started again without its disk, and so bootstraps a second cluster,
  when the old members dial its address, except one that cannot reach it,
  then all nodes of both clusters say so for as long as both run, and the old members stop saying it once it is gone.
defaults: bare
nodes: 4
replicas: 3
joiners: [node2, node3, node4]
tuning: {replace-after: 20s}
steps:
  - {at: 0s, start: node2}
  - {at: 0s, start: node3}
  - {at: 0s, start: node4}
  - {at: 10s, cut: [[node1], [node4]]}
  - {at: 10s, wipe: node1}
  - {at: 11s, check: {other-clusters: 1, within: 10s}}
  - {at: 21s, leave: {node: node1, through: node2}}
  - {at: 100s, check: {other-clusters: 1}}
  - {at: 120s, check: {other-clusters: 1}}
  - {at: 140s, check: {other-clusters: 1}}
  - {at: 141s, crash: node1}
  - {at: 142s, check: {other-clusters: 0, within: 75s}}
duration: 220s
# The invariants treat both clusters as one.
expect: {heals: false, violated: [state-hash, election-safety]}
