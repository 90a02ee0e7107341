about: |-
  Given five nodes and three replicas, one of them on a disk that hangs permanently while its node still runs,
  when it is not repaired, and another of the three machines is lost later,
  then the replica has been created on another node meanwhile, and writes continue.
defaults: bare
nodes: 5
replicas: 3
tuning: {replace-after: 1s}
clients: 10/s
steps:
  - {at: 2s, disk: {node: node2, fault: stall, for: 60s}}
  - {at: 30s, crash: node3}
  - {at: 34s, set: {key: a, value: v, through: node1, answer: ok}}
duration: 40s
expect: {lost: [node3]}
