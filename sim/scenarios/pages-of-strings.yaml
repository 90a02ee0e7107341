about: |-
  Given clients that change parts of long strings, while others list them and take points of a backup,
  when pages are damaged on a master and on a slave, masters are killed and the partition splits,
  then every response and every replica has all changes, although most pages were never written again.
defaults: bare
partitions: 1
replicas: 3
network: {bandwidth: 100MB/s}
segments: {bytes: 131072, checkpoint-bytes: 1024, young: 0, padded: 1/1000000}
store: {workloads: [large-strings, backups], rate: 60/s, timeout: 200ms..3s}
tuning: {value-cache: 0B, lazy-flush: 100ms, scrub-interval: 3500ms}
steps:
  - {at: 1500ms, damage: {node: master of 0, kind: value-bit, key: '{long1}a'}}
  - {at: 2s, damage: {node: slave of 0, kind: value-bit, key: '{long1}b'}}
  - {at: 2500ms, crash: {node: master of 0, restart: 300ms}}
  - {at: 3500ms, scale: 2}
  - {at: 4500ms, crash: {node: master of 1, loses: nothing, restart: 300ms}}
duration: 6s
