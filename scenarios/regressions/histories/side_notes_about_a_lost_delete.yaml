about: >
  The notes of b about its delete arrive, and the delete is lost with its disk. One node truncated the notes, and the others kept
  them for good, so the replicas never agreed. Found by seed 8903080 of random-dense.
seed: 37

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 3s
    policies: h/1=siblings h/2=history:local-over-network h/4=history:prefer-local h/6=history:prefer-local h/8=history:prefer-local
    stream_credit: 1000

timeline:
  - 15s delete c f/7/
  - 15s crash c after-sync
  - 15.1s corrupt c
  - 15.1s cut b -> a
  - 15.2s clog b
  - 15.2s crash a
  - 15.2s wipe a
  - 15.21s delete b h/2
  - 15.3s restart a
  - 15.3s restart c
  - 16.19s delete c h/2
  - 16.19s crash a
  - 16.2002s restart a
  - 17.0002s unclog b
  - 17.1002s crash b
  - 17.9669s wipe b
  - 17.9669s snapshot a
  - 17.9769s restart b
  - 19.5769s put a h/2 v1 offset=6
  - 22.5769s crash a
  - 22.5769s restore a
  - 22.9769s restart a
