about: |-
  Given a running plan,
  when an operator cancels it, once while scaling up and once while scaling down,
  then the cluster returns to its previous number of partitions, and accepts the next plan.
defaults: bare
partitions: 2
clients: {rate: 100/s, keys: 50, retries: 2}
steps:
  - {at: 1s, scale: 16}
  - {on: split-applied, nth: 7, cancel-plan: }
  - {at: 2s, check: {partitions: 2, within: 18s}}
  - {at: 20s, scale: 8}
  - {at: 21s, check: {partitions: 8, within: 10s}}
  - {at: 31s, scale: 1}
  - {on: map-merged-appended, from: 31s, cancel-plan: }
  - {at: 32s, check: {partitions: 8, within: 18s}}
duration: 52s
