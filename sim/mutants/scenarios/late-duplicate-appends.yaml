about: |-
  Given slaves that have acknowledged entries which they do not know to be committed,
  when duplicates of earlier appends arrive,
  then they keep the later entries.
defaults: bare
network: {delay: 50ms}
disk: 2ms..10ms
clients: {rate: 200/s, keys: 2}
steps:
  - {at: 1s, replay: {from: node1, to: node2, for: 2s, delay: 30ms}}
  - {at: 1s, replay: {from: node1, to: node3, for: 2s, delay: 30ms}}
duration: 4s
