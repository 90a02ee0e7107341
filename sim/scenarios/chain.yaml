about: |-
  Given three nodes in a line, with the master at one end (etcd at Cloudflare, 2020),
  when the node at the other end does not reach the master, but their common neighbour does,
  then the mastership does not move, and the two nodes that reach each other continue.
defaults: bare
clients: 50/s
steps:
  - at: 2s
    chain:
  - at: 2s
    set: {key: k, value: v, through: node2, answer: ok}
  - at: 15s
    check: {master: node1}
  - at: 16s
    heal:
duration: 25s
expect: {master-changes-max: 0}
