about: |-
  Given short logs, and write-backs that take many turns while clients overwrite the frozen keys,
  when all nodes lose power,
  then every stored state is exactly that of its applied index, and the log has all later entries.
defaults: bare
tuning: {write-back-bytes-per-ms: 10, lazy-flush: 100ms, log-retain: 1B, log-min: 8kB}
clients: {rate: 100/s, keys: 20}
store: {workloads: [collections, blocks], rate: 30/s}
steps:
  - {at: 1s, crash-all: {loses: everything, restart: 50ms}}
duration: 1500ms
