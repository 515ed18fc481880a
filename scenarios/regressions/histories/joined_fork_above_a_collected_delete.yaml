about: >
  Two nodes have collected a deleted history, and write the key at the same time. A patch joins their branches. The third node
  still holds the old delete below both, and cannot truncate it. The others must take it back.

seed: 2

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    policies: h/2=history:prefer-network

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s delete a h/2
  - 2s delete b h/2
  - 2s delete c h/2
  - 2.01s put b h/2 v1 offset=5
