about: |-
  Given slaves that acknowledge appends,
  when they lose power right after sending the acknowledgement, and then the master does,
  then no acknowledged write is lost: an append is on the disk before it is acknowledged.
defaults: bare
disk: 200us..5ms
clients: 200/s
steps:
  - {on: acknowledged, partition: 0, nth: 50, crash: {node: it, loses: everything, restart: 1ms}}
  - {on: acknowledged, partition: 0, nth: 150, crash: {node: it, loses: everything, restart: 300us}}
  - {on: acknowledged, partition: 0, nth: 300, crash: {node: it, loses: everything, restart: 100ms}}
  - {after: 0s, crash: {node: master of 0, loses: everything, restart: 300ms}}
  - {on: appended, partition: 0, nth: 900, crash: {node: it, loses: everything, restart: 1ms}}
  - {on: committed, partition: 0, nth: 1200, crash: {node: it, loses: everything, restart: 1ms}}
duration: 15s
expect: {acknowledged-min: 500}
