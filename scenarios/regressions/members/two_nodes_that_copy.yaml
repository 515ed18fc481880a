about: >
  The only member of the quorum is still copying the first write. It asked another node that was copying too, and called
  the key absent.
seed: 10019100

cluster:
  nodes: [a, b, c, d, e]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 1s
    collision: oldest

network: { delay: 23.3ms..172.8ms, loss: 14.2%, duplicate: 22.5%, corrupt: 0%, tail: 0%, burst: 7, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..45.4ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1.13s put e f/1 v1
  - 1.6s read a f/1
