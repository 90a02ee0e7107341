about: |-
  Given a list, and full disks on all nodes,
  when a slave batches two pops and a push,
  then only the push is rejected.
defaults: bare
steps:
  - {at: 0s, batch: {tag: q, calls: [{command: rpush q a b c, reply: '3'}]}}
  - {at: 500ms, disk: {node: node1, fault: full}}
  - {at: 500ms, disk: {node: node2, fault: full}}
  - {at: 500ms, disk: {node: node3, fault: full}}
  - at: 2s
    batch:
      tag: q
      through: slave of 0
      calls:
        - {command: lpop q, reply: a}
        - {command: rpush q x, reply: disk_full}
        - {command: lpop q, reply: b}
duration: 3s
