about: |-
  Given a recording of everything that node1 sends as master, and of the responses,
  when it is delivered a second time, seconds later, after the mastership has changed twice,
  then no vote, acknowledgement or append of an old term has any effect.
defaults: bare
clients: {rate: 50/s, keys: 2}
steps:
  - {at: 1s, replay: {from: node1, to: node2, for: 1s, delay: 5s}}
  - {at: 1s, replay: {from: node1, to: node3, for: 1s, delay: 5s}}
  - {at: 1s, replay: {from: node2, to: node1, for: 1s, delay: 5s}}
  - {at: 1s, replay: {from: node3, to: node1, for: 1s, delay: 7s}}
  - {at: 1s, replay: {from: node2, to: node1, channel: kv, for: 3s, delay: 5s}}
  - {at: 1s, replay: {from: node3, to: node2, channel: membership, for: 3s, delay: 9s}}
  - {at: 2s, crash: {node: node1, restart: 200ms}}
  - {at: 2100ms, replay: {from: node2, to: node3, for: 2s, delay: 4s}}
  - {at: 2100ms, replay: {from: node3, to: node2, for: 2s, delay: 4s}}
  - {at: 5s, crash: {node: master of 0, restart: 4s}}
duration: 15s
expect: {acknowledged-min: 100}
