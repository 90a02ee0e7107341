about: |-
  Given authenticated peers that send garbage,
  when it arrives on every channel and in both directions,
  then no node crashes or acts on it: the connection is closed, and the cluster continues.
defaults: bare
clients: 50/s
network: {corrupt: 1/2000}
steps:
  - {at: 1s, garble: {from: node1, to: node2, channel: replication}}
  - {at: 2s, garble: {from: node2, to: node1, channel: replication}}
  - {at: 3s, garble: {from: node3, to: node1, channel: kv}}
  - {at: 4s, garble: {from: node1, to: node3, channel: kv}}
  - {at: 5s, garble: {from: node2, to: node3, channel: membership}}
  - {at: 6s, garble: {from: node3, to: node2, channel: cluster}}
  - {at: 7s, garble: {from: node2, to: node1, channel: cluster}}
  - {at: 8s, garble: {from: node1, to: node2, channel: membership}}
  - at: 10s
    set: {key: k, value: v, through: node3, timeout: 10s, answer: ok}
duration: 15s
expect: {acknowledged-min: 200}
