about: |-
  Given replicas that the configuration file places, and two machines that are lost with their disks, one after the other,
  when each is declared lost, the first before and the second after its successor has started with the same name,
  then the successors get the replicas, and the third machine can be lost as well.
defaults: bare
nodes: 3
partitions: 2
clients: {rate: 20/s, retries: 2}
steps:
  - {at: 1s, set: {key: k, value: v, through: node1, answer: ok}}
  - {at: 2s, crash: node3}
  - {at: 10s, leave: {node: node3, through: node1}}
  - {at: 12s, wipe: node3}
  - {at: 20s, crash: node2}
  - {at: 21s, wipe: node2}
  - {at: 30s, leave: {node: node2, through: node1}}
  - {at: 40s, crash: node1}
  - {at: 41s, get: {key: k, through: node2, timeout: 20s, answer: "value:v"}}
  - {at: 42s, set: {key: k, value: w, through: node3, timeout: 20s, answer: ok}}
duration: 64s
