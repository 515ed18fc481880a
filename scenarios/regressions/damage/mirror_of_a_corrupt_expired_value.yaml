about: >
  A mirror is told that a record is unreadable. The peer has collected that value, so no repair came, and the mirror
  kept the key for ever.
seed: 10019329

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
    collision: oldest

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s crash b
  - 0s restart b
  - 0s put a f/21 v1 ttl=4.0327s
  - 8s corrupt a
  - 8s watch a "" limit=15
  - 13s watch a "" limit=15
