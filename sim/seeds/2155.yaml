# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: access 2155
about: |-
  Nodes are invited and revoked, and tokens are added and revoked.
defaults: bare
nodes: 6
replicas: 3
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 1s, plan-patience: 5s, small-partition-bytes: 1, lazy-flush: 20ms}
network: {delay: 307us, jitter: 200us, cut-noticed: 100ms}
disk: 50us..500us
turn: 200us
clients: {rate: 40/s, keys: 40, sets: 4, gets: 3, timeout: 200ms..500ms, retries: 1}
joiners: [node6]
duration: 10s
steps:
  - at: 3447130us
    invite:
  - at: 444279us
    revoke: {node: any running, stubborn: true}
  - at: 444765us
    crash: {node: any running, loses: nothing, restart: 1871671us, effects: 2}
  - at: 878872us
    cancel-plan:
  - at: 1730948us
    scale: 4
  - at: 2670306us
    crash: {node: coordinator, restart: 3s}
  - at: 2769869us
    revoke: {node: coordinator, stubborn: true, replaced: 1037973us}
  - at: 3043244us
    lose: any running
  - at: 3630615us
    leave: any running
  - at: 4250680us
    revoke: coordinator
  - at: 4252441us
    reset: {from: any running, to: any running}
  - at: 5018589us
    revoke: {node: coordinator, stubborn: true, replaced: 3080689us}
  - at: 5124313us
    lose: {node: master of 0, replaced: 1673834us, declared: 1176161us}
  - at: 5288430us
    slow: {node: any running, factor: 5, for: 4s}
  - at: 5867032us
    revoke: {node: master of 0, stubborn: true, replaced: 4085910us}
  - at: 6160422us
    slow: {node: any running, factor: 5, for: 4s}
  - at: 6417993us
    crash: {node: coordinator, restart: 200ms}
  - at: 6954254us
    slow: {node: any running, factor: 20, for: 30ms}
  - at: 7633607us
    leave: any running
  - at: 7754636us
    scale: 4
  - at: 7759729us
    cancel-plan:
  - at: 8699580us
    leave: any running
  - at: 9446462us
    link: {from: any running, for: 300ms, delay: 8ms, bandwidth: 50kB/s}
  - at: 9452980us
    lose: {node: any running, replaced: 1839034us, declared: 1572891us}
  - at: 9766564us
    scale: 1
  - at: 9889246us
    disk: {node: any running, fault: read-error, for: 400ms}
  - at: 8613937us
    invite: [node6]
  - at: 4088595us
    revoke: coordinator
  - at: 3281235us
    add-token: a
  - at: 3286725us
    revoke-token: a
  - at: 6266356us
    add-token: a
  - at: 8569542us
    add-token: b
  - at: 8676683us
    revoke-token: b
