about: |-
  Given replicas that the configuration file places, and a slave that is lost permanently,
  when a plan for fewer partitions waits for it after everything else has healed,
  then the plan says so, and is aborted after its time limit.
defaults: bare
partitions: 4
tuning: {plan-patience: 25s}
steps:
  - {at: 1s, crash: node3}
  - {at: 5s, scale: 1}
duration: 8s
expect: {lost: [node3]}
