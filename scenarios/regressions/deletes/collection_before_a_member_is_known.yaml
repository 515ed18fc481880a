about: >
  Node b collects before it has ever heard of a, and shows that only afterwards. The check demanded that a had seen the
  delete.
seed: 3

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 150ms
    tombstone_grace: 1s
    buggify: compare-always

network: { delay: 12.2ms..15.9ms, loss: 0.229, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 14, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +0s, granularity: 1ms, drift: -234ppm }
  b: { skew: +70ms, granularity: 1ms, drift: 350ppm }
disks: { persist: 1ms..8.9ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1 }

timeline:
  - 362.4ms delete c k1
  - 373.7ms delete b k1
  - 2.7905s cut c -> b
  - 6.0554s heal
  - 6.7938s partition b c | a
  - 6.8038s crash c
  - 6.9103s restart c
  - 6.9103s crash a
  - 7.9354s heal
  - 8.9113s restart a
  - 13.9113s delete b k2
