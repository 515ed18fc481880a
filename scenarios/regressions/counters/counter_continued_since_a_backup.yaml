about: >
  A backup holds a counter that a peer has continued since. Its resync must keep the increments.
seed: 99

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 3s
    policies: c/=counter cell/c/=counter h/1=siblings h/5=siblings
    stream_credit: 4000

timeline:
  - 1s put c c/1 +5
  - 1.01s delete b h/4
  - 1.02s clog a
  - 2.52s unclog a
  - 2.52s put a c/1 +5
  - 3.52s upgrade c
  - 6.52s put b h/1 v28.2 saw=last ttl=2.3032s
  - 6.52s upgrade b
  - 6.52s put b h/4 v30.2
  - 6.52s crash b
  - 6.52s restart b
  - 6.52s put b h/3 v31.1
  - 6.82s snapshot b
  - 6.82s put c c/1 +9
  - 11.82s crash b
  - 11.82s restore b
