about: |-
  Given links so long that the offers of blocking commands expire before their claims arrive,
  when a client leaves while its claim is in flight, and an element is pushed after that,
  then the claim does not take that element, and the commands of the other clients are still served.
defaults: bare
partitions: 1
network: {delay: 200ms}
store: {workloads: [collections], rate: 20/s, timeout: 10s..20s}
duration: 10s
