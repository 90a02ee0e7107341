about: |-
  Given links that deliver every third frame twice, sometimes much later,
  when clients write through all nodes,
  then each write is applied once, and a repeated acknowledgement confirms nothing new.
defaults: bare
partitions: 2
network: {duplicate: 1/3, reorder: 1/20, jitter: 2ms}
clients: {rate: 150/s, keys: 4, retries: 1}
steps:
  - {at: 3s, crash: {node: master of 0, restart: 300ms}}
  - {at: 6s, isolate: master of 1}
  - {at: 9s, heal: }
duration: 15s
expect: {acknowledged-min: 300}
