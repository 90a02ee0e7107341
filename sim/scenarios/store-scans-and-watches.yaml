about: |-
  Given clients that scan in small pages, and watchers that resume through other nodes,
  when the partition splits and a node crashes,
  then no scan leaves out a key, and no watcher misses a change or gets one twice.
defaults: bare
store: {workloads: [expiry, scans, watches], rate: 80/s}
steps:
  - {at: 800ms, scale: 2}
  - {at: 1800ms, crash: {node: node2, restart: 300ms}}
duration: 3s
