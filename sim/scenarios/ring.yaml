about: |-
  Given five nodes that each reach a different majority (Jepsen's majorities ring),
  when two of them do not reach the master,
  then nodes that do reach it decline to vote for them, and the master stays.
defaults: bare
nodes: 5
clients: 50/s
steps:
  - at: 2s
    ring:
  - at: 15s
    check: {one-master: 0}
  - at: 15s
    set: {key: k, value: v, through: node1, answer: ok}
  - at: 16s
    heal:
duration: 25s
expect: {master-changes-max: 2}
