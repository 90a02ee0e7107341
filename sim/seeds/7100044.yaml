# A scenario for the simulator: npm run sim -- --scenario FILE [--seed SEED]
name: edits 7100044
about: |-
  Files and commands disagree, and the cluster follows the newest request.
defaults: bare
nodes: 5
partitions: 2
tuning: {heartbeat: 100ms, election-timeout-min: 500ms, election-timeout-max: 1s, probe-interval: 500ms, probe-timeout: 200ms, reconnect-interval: 2s}
network: {delay: 421us, jitter: 200us}
disk: 50us..5ms
turn: 200us
clients: {rate: 5/s, sets: 4, gets: 3, timeout: 200ms..3s}
duration: 10s
steps:
  - at: 14125us
    edit: {node: any running, like: any}
  - at: 185038us
    edit: {node: any running, partitions: 1, groups: [[node2]]}
  - at: 366801us
    edit: {node: any running, like: any}
  - at: 655615us
    edit: {node: any running, partitions: 4}
  - at: 869903us
    scale: 4
  - at: 1150259us
    crash: {node: any running, loses: everything, restart: 10ms, effects: 2}
  - at: 1483403us
    edit: {node: any running, partitions: 8}
  - at: 1872898us
    edit: {node: any running, like: any}
  - at: 2146616us
    edit: {node: any running, like: any}
  - at: 2448241us
    cancel-plan:
  - at: 2841776us
    link: {from: coordinator, for: 3s, delay: 240ms}
  - at: 2908981us
    edit: {node: any running, like: any}
  - at: 3105996us
    cancel-plan:
  - at: 3291133us
    edit: {node: any running, partitions: 2}
  - at: 3415067us
    edit: {node: any running, replicas: 2}
  - at: 3494275us
    edit: {node: any running, like: any}
  - at: 3726759us
    edit: {node: any running, like: any}
  - at: 3976228us
    edit: {node: any running, like: any}
  - at: 4213861us
    edit: {node: any running, partitions: 8}
  - at: 4232217us
    edit: {node: any running, like: any}
  - at: 4257856us
    scale: 8
  - at: 4528619us
    scale: 1
  - at: 4777255us
    scale: 1
  - at: 4961425us
    edit: {node: any running, groups: [[node5, node1]]}
  - at: 5075075us
    scale: 8
  - at: 5316612us
    cancel-plan:
  - at: 5573492us
    scale: 1
  - at: 5618292us
    scale: 4
  - at: 5818554us
    link: {from: any running, for: 100ms, delay: 102ms}
  - at: 5983854us
    edit: {node: any running, like: any}
  - at: 6047320us
    edit: {node: any running, like: any}
  - at: 6108428us
    edit: {node: any running, partitions: 4}
  - at: 6245143us
    edit: {node: any running, partitions: 8}
  - at: 6556709us
    cancel-plan:
  - at: 6842682us
    edit: {node: any running, like: any}
  - at: 6927791us
    scale: 2
  - at: 7314729us
    cancel-plan:
  - at: 7341586us
    edit: {node: any running, partitions: 2}
  - at: 7572758us
    edit: {node: any running, like: any}
  - at: 7960095us
    scale: 1
  - at: 8333887us
    edit: {node: any running, partitions: 2}
  - at: 8535912us
    edit: {node: any running, partitions: 1}
  - at: 8677427us
    isolate: coordinator
  - at: 8777427us
    heal:
  - at: 8819354us
    edit: {node: any running, like: any}
  - at: 9182108us
    edit: {node: any running, like: any}
  - at: 9445179us
    pause: {node: any running, for: 100ms}
  - at: 9837931us
    scale: 4
  - at: 9978940us
    pause: {node: any running, for: 100ms}
