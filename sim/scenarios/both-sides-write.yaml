about: |-
  Given five nodes with clocks hours apart, cut into groups of two and three,
  when clients write the same key on both sides,
  then the smaller side rejects writes, and no acknowledged write is overwritten by an older one (Riak 2013: last write wins).
defaults: bare
nodes: 5
clocks: {node1: {offset: 5h}, node2: {offset: 3h, drift: 500ppm}, node3: {offset: 0s}, node4: {drift: -300ppm}, node5: {offset: 10s}}
clients: {rate: 100/s, keys: 2, deletes: 0}
steps:
  - at: 1s
    cut: [[node1, node2], [node3, node4, node5]]
  - at: 6s
    set: {key: k, value: few, through: node1, timeout: 1s, answer: unavailable}
  - at: 6s
    set: {key: k, value: many, through: node4, answer: ok}
  - at: 8s
    heal:
  - at: 12s
    get: {key: k, through: node1, timeout: 10s, answer: value:many}
duration: 20s
