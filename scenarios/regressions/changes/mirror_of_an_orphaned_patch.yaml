about: >
  A restored node patches a transaction that a has truncated. A mirror gets the history without it. When a repair brings
  it back, the view changes although the client has all dots.
seed: 5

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
    policies: h/1=siblings h/2=history:prefer-local h/5=siblings

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 100ms put b h/2 v1 offset=0
  - 100ms snapshot b
  - 100ms put b h/2 v2
  - 650ms crash b
  - 650ms restore b
  - 1.25s restart b
  - 1.25s put b h/2 v3 offset=6
  - 1.35s watch a h/ limit=15
