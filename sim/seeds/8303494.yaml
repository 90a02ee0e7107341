# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: losses 8303494
about: |-
  Machines are lost for good, and replaced or not.
defaults: bare
nodes: 6
replicas: 5
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 300ms, plan-patience: 2s, lazy-flush: 200ms}
network: {delay: 409us, jitter: 1ms, cut-noticed: 1ms}
disk: 50us..500us
turn: 200us
clients: {rate: 20/s, keys: 40, sets: 4, gets: 3, timeout: 200ms..3s, retries: 1}
joiners: [node6]
duration: 10s
steps:
  - at: 6852930us
    start: node6
  - at: 133686us
    copy: any running
  - at: 133686us
    copy: any running
  - at: 8042407us
    lose: master of 0
  - at: 3037617us
    lose: any running
  - at: 3396753us
    lose: {node: any running, replaced: 4963233us}
  - at: 3459435us
    pause: {node: any running, for: 3s}
  - at: 3684825us
    disk: {node: any running, fault: read-error, for: 100ms}
  - at: 4388493us
    leave: any running
  - at: 4975672us
    lose: {node: coordinator, replaced: 33142us, declared: 602949us}
  - at: 5167669us
    disk: {node: any running, fault: read-error, for: 3s}
  - at: 5687531us
    leave: any running
  - at: 6241891us
    pause: {node: any running, for: 200ms}
  - at: 6338045us
    cancel-plan:
  - at: 6405652us
    isolate: master of 0
  - at: 9405652us
    heal:
  - at: 7195028us
    disk: {node: any running, fault: stall, for: 200ms}
  - at: 7536946us
    leave: any running
  - at: 8316008us
    scale: 1
  - at: 8428866us
    lose: any running
  - at: 8777227us
    scale: 4
  - at: 8853668us
    scale: 2
  - at: 9238190us
    pause: {node: any running, for: 300ms}
