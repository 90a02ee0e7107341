about: |-
  Given a file that names two nodes, each with a replica of everything,
  when the second one is lost permanently,
  then the first one continues with all data, and can still change the number of partitions.
nodes: 2
replicas: 3
partitions: 4
tuning: {plan-patience: 4s}
clients: {rate: 30/s, retries: 2}
steps:
  - {at: 1s, set: {key: k, value: v, through: node2, answer: ok}}
  - {at: 3s, crash: node2}
  - {at: 4s, get: {key: k, through: node1, answer: "value:v"}}
  - {at: 5s, set: {key: k, value: w, through: node1, answer: ok}}
  - {at: 6s, scale: 8}
  - {at: 6s, check: {partitions: 8, within: 20s}}
duration: 28s
expect: {lost: [node2]}
