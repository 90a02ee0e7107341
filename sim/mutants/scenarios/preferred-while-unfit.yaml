about: |-
  Given an idle cluster in which node2 is unfit after several pauses,
  when its zone becomes the preferred one,
  then it gets the mastership once it is fit again.
defaults: bare
replicas: 3
zones: {node1: a, node2: b, node3: c}
duration: 50s
steps:
  - {at: 6s, pause: {node: node2, for: 800ms}}
  - {at: 7s, pause: {node: node2, for: 800ms}}
  - {at: 8s, pause: {node: node2, for: 800ms}}
  - {at: 9s, rezone: {node: node3, zone: c, prefers: b}}
  - {at: 45s, check: {master: node2}}
