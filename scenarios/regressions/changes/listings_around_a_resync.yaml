about: >
  A restored node answers a listing, and then resyncs. The next listing must notice that keys may be missing now.
seed: 4

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s

network: { delay: 29.1ms..104.8ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s downgrade a
  - 1s put b f/20 v1
  - 1.1s snapshot a
  - 2.1s delete a f/20
  - 3.3s upgrade a
  - 3.3s put b h/3 v2
  - 3.3s crash a
  - 3.3s restore a
  - 3.3s restart a
  - 3.3s list a h/ limit=30
  - 4.2s list a h/ limit=7
