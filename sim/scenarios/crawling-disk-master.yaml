about: |-
  Given a master whose disk takes 300 ms for a flush, a thousand times as long as the others',
  when clients write,
  then masterships move to faster nodes once, and do not return while the disk is that slow.
defaults: bare
partitions: 4
disk: 300us..300us
clients: {rate: 50/s, keys: 50, timeout: 4s..5s}
steps:
  - at: 2s
    check: {master: node1, partition: 0, within: 5s}
  - at: 3s
    disk: {node: node1, fault: slow, factor: 1000, for: 22s}
  - at: 10s
    check: {no-master-among: [node1]}
  - at: 24s
    check: {no-master-among: [node1]}
duration: 25s
expect: {acknowledged-min: 500, master-changes-max: 4}
