about: |-
  Given four members, one of which is leaving,
  when another one is lost and is declared lost before the first has left,
  then the leaving member stays, so that there are still three replicas and one more node may be lost.
defaults: bare
nodes: 4
replicas: 3
partitions: 2
clients: {rate: 10/s}
steps:
  - {at: 1s, set: {key: k, value: v, through: node1, answer: ok}}
  - {at: 2s, leave: {node: node4, through: node1}}
  - {at: 2100ms, lose: {node: node2, declared: 100ms}}
  - {at: 20s, check: {running: node4}}
  - {at: 20s, crash: node1}
  - {at: 22s, get: {key: k, through: node3, answer: "value:v"}}
duration: 23s
