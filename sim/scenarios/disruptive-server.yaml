about: |-
  Given a slave that was cut off for a long time,
  when it comes back after having tried to start elections all the time,
  then no master changes, because it only sent pre-votes.
defaults: bare
clients: 50/s
steps:
  - {at: 1s, isolate: node3}
  - {at: 15s, heal: }
  - at: 20s
    check: {caught-up: 0, within: 5s}
  - at: 20s
    check: {master: node1}
duration: 25s
expect: {master-changes-max: 0, acknowledged-min: 300}
