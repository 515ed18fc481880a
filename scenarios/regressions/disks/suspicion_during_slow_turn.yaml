about: >
  A turn took longer than a probe timeout, so a peer was suspected for a moment. The membership check reported
  this as a missed return.
name: suspicion_during_slow_turn
seed: 159

cluster:
  nodes: [b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 1.9%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  b: { skew: -45ms, granularity: 1ms, drift: -420ppm }
disks: { persist: 1ms..267.9ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 16.336s configure c probe_interval 71.8ms
  - 45.7235s jump c +104ms
  - 51.7324s delete b k1
  - 54.3277s put b k2 v1
  - 54.3277s put b k3 v2
  - 54.4177s put b k3 v3 ttl=35.7291s
  - 55.2177s jump c +381ms
