about: |-
  Given replicas that the configuration file places, and a slave that is lost permanently,
  when a plan for more partitions is reverted, so that partitions have to merge again,
  then they merge without that slave once the plan has waited for it in vain, no write is lost, and another plan can start.
defaults: bare
partitions: 2
tuning: {plan-patience: 4s}
clients: {rate: 30/s, keys: 30, retries: 2}
steps:
  - {at: 1s, crash: node2}
  - {at: 3s, scale: 8}
  - {on: split-applied, nth: 2, delay: 20ms, cancel-plan: }
  - {at: 4s, check: {partitions: 2, within: 26s}}
  - {at: 30s, scale: 4}
  - {at: 30s, check: {partitions: 4, within: 15s}}
duration: 46s
expect: {lost: [node2]}
