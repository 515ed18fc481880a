about: >
  Under heavy loss, a and b each found the partition before they meet. The delete that b collects meanwhile is not owed
  to a, which was no member.
seed: 9014734

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms

network: { delay: 1ms..5ms, loss: 0.279, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 12, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =1x1
  - 1s delete b k1
  - 1.1s thaw c
