about: |-
  Given one node with one partition,
  when clients send many programs and blocking commands on keys without a common tag,
  then the replies are those of the model, and the trees of every bucket are intact.
defaults: bare
nodes: 1
store: {workloads: [untagged, collections], rate: 80/s}
duration: 1500ms
