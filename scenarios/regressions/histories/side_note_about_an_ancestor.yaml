about: >
  A side note names a rival that a later delete turns into an ancestor. The note counted for another branch while that ancestor was in
  the row, so the view depended on the shelf. Found by seed 8252386.
seed: 2

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/1=siblings h/2=history:prefer-network h/4=history:prefer-local h/5=siblings h/6=history:local-over-network
    stream_credit: 400

timeline:
  - 100ms delete b h/2
  - 100ms place =2x2
  - 1.1s isolate b
  - 1.1s apply b put t/27 call27
  - 1.1s put b h/2 v1
  - 1.1s delete b h/2
  - 1.1s put b h/2 v2
  - 1.11s delete a h/2
  - 1.11s put a h/2 v3 offset=2
  - 1.12s delete a h/2
