about: |-
  Given collections whose dirty records are patched in place, and clients that read exports slowly,
  when a slave catches up from the master's log, the master crashes, and replicas are scrubbed,
  then no patch changes the bytes of an export, a log entry or a write-back.
defaults: bare
store: {workloads: [collections, backups], rate: 60/s}
disk: 5ms..20ms
tuning: {value-cache: 1MiB, lazy-flush: 500ms, scrub-interval: 2s}
steps:
  - {at: 100ms, crash: {node: slave of 0, restart: 800ms}}
  - {at: 2s, crash: {node: master of 0, restart: 300ms}}
duration: 3s
