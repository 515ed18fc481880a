about: >
  A replica without peers garbage-collects, and shows that only when it meets one. SAFE-GC judged it against a replica
  that was created later. Shrunk from seed 6003904.
seed: 6003904

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 150ms
    tombstone_grace: 200ms

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =4x1 f/1=1@site=x
  - 1s capacity c 64
  - 1s crash c
  - 1s restart c
  - 1s pause c
  - 1s crash b
  - 1s clone c b
  - 1.01s restart b
  - 1.01s delete b h/1
  - 3.01s expire b cell/c/renewed 86400s
