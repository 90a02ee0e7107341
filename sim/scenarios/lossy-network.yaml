about: |-
  Given links that drop, reorder and delay single frames, some for seconds,
  when clients continue,
  then no acknowledged write is lost, and there is progress: lost frames are noticed at the next heartbeat.
defaults: bare
partitions: 2
network: {drop: 1/50, reorder: 1/50, tail: 1/100, tail-max: 3s}
clients: {rate: 100/s, retries: 1}
duration: 20s
expect: {acknowledged-min: 300}
