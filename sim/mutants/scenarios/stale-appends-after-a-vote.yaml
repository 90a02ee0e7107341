about: |-
  Given a slave that has voted in a new term, but has not heard from that term's master,
  when delayed appends of the old master arrive,
  then it rejects them.
defaults: bare
tuning: {heartbeat: 50ms, election-timeout-min: 300ms, election-timeout-max: 600ms}
network: {cut-noticed: 30s}
clients: {rate: 50/s, keys: 2}
steps:
  - {at: 1s, link: {from: node1, to: all, delay: 1s}}
  - {at: 1s, link: {from: node2, to: node3, delay: 20ms}}
  - {at: 1s, link: {from: node3, to: node2, delay: 20ms}}
  - {on: voted, partition: 0, from: 1s, delay: 1ms, link: {from: node2, to: node3, delay: 1s}}
  - {after: 0s, link: {from: node3, to: node2, delay: 1s}}
duration: 4s
