about: Given three nodes under load, when each is restarted gracefully in turn, then no request fails.
partitions: 4
clients: {rate: 200/s, timeout: 5s}
steps:
  - {at: 2s, restart: all}
expect: {rejected-max: 0, unknown-max: 0, outage-max: 500ms}
