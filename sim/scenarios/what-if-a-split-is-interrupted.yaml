about: Given a split under load, when the master crashes in the middle of it, then the split still ends.
replicas: 3
clients: {rate: 100/s, timeout: 5s}
steps:
  - {at: 2s, scale: 2}
  - {on: split-applied, crash: it}
  - {after: 3s, start: it}
  - {after: 0s, check: {partitions: 2, within: 5s}}
expect: {outage-max: 5s}
