about: >
  Two new nodes count before they have met, so their level is below 3. The deadline of one also ends the later increment of the
  other. The checks must accept it. Found by seed 401.
seed: 4

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 8s
    policies: c/=counter cell/c/=counter h/1=siblings h/5=siblings h/6=history:prefer-local h/8=history:local-over-network

timeline:
  - 80ms drop 1st..4th member-table a -> b
  - 99ms drop 1st..5th member-table b -> a
  - 100ms add b cell/c/limit 256 ttl=168.6ms
  - 1.1s add a cell/c/limit 1
