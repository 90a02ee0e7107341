# A scenario for the simulator: npm run sim -- --scenario FILE --seed SEED
name: losses 8000214
about: |-
  Machines are lost for good, and replaced or not.
defaults: bare
nodes: 5
partitions: 4
replicas: 3
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s, replace-after: 3s, plan-patience: 5s, lazy-flush: 2s}
network: {delay: 86us, jitter: 200us, cut-noticed: 1ms}
disk: 50us..5ms
clients: {rate: 10/s, keys: 3, sets: 4, gets: 3, timeout: 200ms..3s}
duration: 10s
steps:
  - at: 5309122us
    lose: {node: master of 0, declared: 2727445us}
  - at: 222938us
    lose: {node: any running, replaced: 1694823us, declared: 3681974us}
  - at: 562465us
    cancel-plan:
  - at: 710150us
    lose: {node: master of 0, replaced: 3658420us, declared: 2696200us}
  - at: 1703431us
    lose: {node: any running, replaced: 3662594us}
  - at: 2080137us
    crash: {node: any running, restart: 20ms}
  - at: 2873458us
    lose: any running
  - at: 3583634us
    leave: any running
  - at: 3631916us
    isolate: {node: master of 0, direction: in}
  - at: 3651916us
    heal:
  - at: 4623547us
    lose: {node: any running, declared: 1334800us}
  - at: 5175730us
    lose: any running
  - at: 5439884us
    scale: 2
  - at: 5505682us
    crash: {node: coordinator, restart: 1s}
  - at: 5547463us
    pause: {node: any running, for: 30ms}
  - at: 6019412us
    pause: {node: any running, for: 10ms}
  - at: 6169371us
    disk: {node: any running, fault: slow, for: 100ms, factor: 100}
  - at: 6387736us
    disk: {node: any running, fault: read-error, for: 100ms, if-spared: true}
  - at: 7065370us
    lose: any running
  - at: 7658636us
    pause: {node: any running, for: 200ms}
  - at: 8538578us
    isolate: {node: any running, direction: in}
  - at: 10s
    heal:
  - at: 8737643us
    lose: {node: any running, replaced: 1841792us, declared: 833797us}
  - at: 8795054us
    disk: {node: any running, fault: stall, for: 300ms}
  - at: 9663951us
    pause: {node: any running, for: 4s}
  - at: 9902351us
    crash: {node: coordinator, restart: 1s}
