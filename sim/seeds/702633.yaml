# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: access 702633
about: |-
  Nodes are invited and revoked, and tokens are added and revoked. With --scaling --small --segments.
defaults: bare
nodes: 7
replicas: 3
tuning: {heartbeat: 200ms, election-timeout-min: 400ms, election-timeout-max: 800ms, probe-interval: 1s, probe-timeout: 500ms, reconnect-interval: 2s, replace-after: 3s, plan-patience: 5s, small-partition-bytes: 1, lazy-flush: 2s}
network: {delay: 211us, jitter: 20us, cut-noticed: 100ms}
disk: 50us..500us
segments: {bytes: 65536, checkpoint-bytes: 4096, young: 2, padded: 1/8}
clients: {rate: 40/s, keys: 3, sets: 4, gets: 3, timeout: 200ms..500ms}
joiners: [node4, node5, node6, node7]
duration: 5s
steps:
  - at: 2090069us
    invite: {ttl: 1s}
  - at: 2144907us
    reset: {from: coordinator, to: any running}
  - at: 4644272us
    invite: [node4, node6]
  - at: 4652423us
    pause: {node: any running, for: 857524us}
  - at: 1343606us
    invite: [node5, node4]
  - at: 3200368us
    revoke: {node: master of 0, stubborn: true, replaced: 2797922us}
  - at: 981200us
    lose: {node: any running, replaced: 14269us, declared: 4073136us}
  - at: 4885932us
    scale: 2
  - at: 2830035us
    disk: {node: any running, fault: out-of-space, for: 2s}
  - at: 4478834us
    invite: [node6, node4]
  - at: 4479459us
    pause: {node: any running, for: 1470659us}
  - at: 2442029us
    invite: {nodes: [node7], ttl: 1s}
  - at: 3943003us
    revoke: {node: master of 0, stubborn: true}
  - at: 3267951us
    add-token: a
  - at: 3297269us
    revoke-token: a
  - at: 4684236us
    add-token: b
  - at: 5s
    revoke-token: b
  - at: 423418us
    scale: 4
  - at: 2417776us
    cancel-plan:
  - at: 1480517us
    scale: 1
  - at: 2203440us
    cancel-plan:
  - at: 2434438us
    scale: 4
  - at: 2715076us
    scale: 2
  - at: 3304594us
    scale: 4
  - at: 4304940us
    scale: 1
  - at: 5s
    cancel-plan:
