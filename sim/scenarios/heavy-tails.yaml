about: |-
  Given links on which one frame in two hundred takes up to four seconds, longer than several elections,
  when masters change meanwhile,
  then late messages of old terms do no harm.
defaults: bare
tuning: {election-timeout-min: 300ms, election-timeout-max: 600ms, heartbeat: 50ms}
network: {tail: 1/200, tail-max: 4s}
clients: {rate: 100/s, keys: 3}
steps:
  - {at: 2s, crash: {node: master of 0, restart: 1s}}
  - {at: 5s, isolate: master of 0}
  - {at: 7s, heal: }
  - {at: 9s, crash: {node: master of 0, loses: everything, restart: 300us}}
  - {at: 12s, pause: {node: master of 0, for: 2s}}
duration: 20s
