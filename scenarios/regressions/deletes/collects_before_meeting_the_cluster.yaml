about: >
  Two nodes restart with placement rules before they have met a member. Their partitions must not collect garbage until
  the nodes know the cluster.
seed: 9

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

network: { delay: 1ms..5ms, loss: 27.3%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 19, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1.6s delete b k1
  - 1.61s delete c k1
  - 1.61s crash c
  - 1.61s place =2x2
  - 1.62s crash b
  - 1.62s restart b
  - 1.62s restart c
  - 4.62s crash a
