# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: scaling 30949
about: |-
  An entry ended the state of a replica in the same turn in which reads were confirmed, and they were answered from the rest of that state.
defaults: bare
partitions: 4
replicas: 3
tuning: {heartbeat: 100ms, election-timeout-min: 1s, election-timeout-max: 2s, probe-interval: 400ms, probe-timeout: 100ms, replace-after: 3s, plan-patience: 2s, lazy-flush: 1ms, inflight-appends-max: 1, append-entries-max: 64}
network: {delay: 43us, jitter: 1ms, tail: 1/35, tail-max: 2066ms, loss: 1/1300, drop: 1/174, duplicate: 1/185, bandwidth: 647kB/s, cut-noticed: 2541ms}
disk: 50us..500us
clients: {rate: 200/s, keys: 3, sets: 6, gets: 3, timeout: 200ms..4456ms, retries: 2}
duration: 6s
steps:
  - at: 589408us
    chain:
  - at: 1521139us
    heal:
  - at: 2846202us
    heal:
  - at: 4022243us
    reset: {from: any running, to: any running}
  - at: 5504002us
    start-all:
  - at: 5626753us
    heal:
  - on: started
    partition: 0
    from: 1742887us
    isolate: it
  - at: 2s
    start-all:
  - at: 2500ms
    heal:
  - at: 4s
    start-all:
  - at: 4500ms
    heal:
  - at: 461108us
    scale: 2
  - at: 2394225us
    cancel-plan:
  - at: 2413350us
    scale: 16
  - at: 3155929us
    scale: 2
  - at: 4568137us
    scale: 8
  - at: 5286978us
    scale: 2
  - at: 6s
    cancel-plan:
  - on: seal-appended
    nth: 5
    disk: {node: any running, fault: stall, for: 1952ms}
  - on: seal-appended
    nth: 12
    disk: {node: any running, fault: stall, for: 530ms}
