about: >
  Two separated nodes hold equal siblings. The context of a read at one does not replace that of the other, and the judge must not
  expect it to.
seed: 5005099

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 8s
    policies: c/=counter cell/c/=counter h/1=siblings h/5=siblings

timeline:
  - 0s partition a | b
  - 100ms put a h/1 v77.1 saw=last
  - 100ms put b h/1 v77.1 saw=last
  - 100ms get a h/1
  - 110ms put b h/1 v79.1 saw=last
  - 120ms get b h/1
  - 130ms delete a f/51
