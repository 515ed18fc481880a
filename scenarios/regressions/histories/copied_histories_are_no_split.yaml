about: >
  A new disk notes that it has copied histories of retired origins. That row must not pass for the mark of an interrupted split.
  Found by seed 14902070.
seed: 1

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
    policies: c/=counter cell/c/=counter h/1=siblings h/6=history:prefer-network h/8=history:network-over-local

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..16ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1000000 }

timeline:
  - 0s place =1x2
  - 0s crash a
  - 0s wipe a
  - 0s restart a
  - 100ms put b k1 v1
  - 1.1s corrupt a
  - 1.1s put a k1 v2
