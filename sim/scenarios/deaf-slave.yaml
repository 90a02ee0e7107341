about: |-
  Given a slave that receives nothing, while all others receive its messages,
  when it requests one election after another,
  then no master changes: nodes that receive their master's heartbeats reject the request.
defaults: bare
clients: 50/s
steps:
  - at: 1s
    isolate: {node: node3, direction: in}
  - at: 15s
    check: {master: node1}
  - at: 16s
    heal:
duration: 25s
expect: {master-changes-max: 0, acknowledged-min: 300}
