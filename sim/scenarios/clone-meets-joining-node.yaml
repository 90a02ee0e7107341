about: |-
  Given a copy of a node that the members have rejected,
  when an empty machine replaces another member while the original node is down,
  then this new member, which has never connected to the original node, does not accept the copy in its place.
defaults: bare
nodes: 5
replicas: 3
tuning: {replace-after: 1s}
clients: {rate: 50/s, sets: 1, deletes: 0, gets: 0}
steps:
  - {at: 1s, copy: node3}
  - {at: 6s, crash: {node: node3, loses: nothing, restart: 6s}}
  - {at: 6s, lose: {node: node2, replaced: 1s}}
  - {at: 20s, check: {running: node3}}
  - {at: 20s, set: {key: k, value: v, through: node3, answer: ok}}
duration: 24s
