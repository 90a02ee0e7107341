about: |-
  Given a master whose process stops for 700 ms of each second, which is too short for an election,
  when clients write,
  then it gives its masterships away, and does not get them back while that continues.
defaults: bare
partitions: 2
clients: {rate: 50/s, keys: 50, timeout: 4s..5s}
steps:
  - at: 2s
    check: {master: node1, partition: 0, within: 5s}
  - {at: 5s, pause: {node: node1, for: 700ms}}
  - {at: 6s, pause: {node: node1, for: 700ms}}
  - {at: 7s, pause: {node: node1, for: 700ms}}
  - {at: 8s, pause: {node: node1, for: 700ms}}
  - {at: 9s, pause: {node: node1, for: 700ms}}
  - {at: 10s, pause: {node: node1, for: 700ms}}
  - {at: 11s, pause: {node: node1, for: 700ms}}
  - {at: 12s, pause: {node: node1, for: 700ms}}
  - {at: 13s, pause: {node: node1, for: 700ms}}
  - {at: 14s, pause: {node: node1, for: 700ms}}
  - {at: 15s, pause: {node: node1, for: 700ms}}
  - {at: 16s, pause: {node: node1, for: 700ms}}
  - {at: 17s, pause: {node: node1, for: 700ms}}
  - {at: 18s, pause: {node: node1, for: 700ms}}
  - {at: 19s, pause: {node: node1, for: 700ms}}
  - at: 20s
    check: {no-master-among: [node1]}
duration: 22s
expect: {acknowledged-min: 500, master-changes-max: 2}
