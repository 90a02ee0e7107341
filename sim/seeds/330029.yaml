# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: seed 330029
about: |-
  A node whose invite is rejected keeps a map with one member. That member is lost before the node returns with a new
  invite. The node must take the newer map from the members that this invite names.
seed: "330029"
defaults: bare
nodes: 4
replicas: 3
disk: 50us..5ms
store: {workloads: [slots], rate: 5/s, timeout: 200ms..300ms}
joiners: [node2, node3, node4]
duration: 5s
steps:
  - id: 2
    at: 743942us
    invite: {nodes: [node2, node4], ttl: 1s}
  - id: 3
    at: 666606us
    invite: {nodes: [node3, node4], ttl: 1s}
  - id: 4
    at: 838587us
    crash: {node: any running, loses: everything, restart: 579479us, effects: 5}
  - id: 6
    at: 2253939us
    lose: any running
