about: >
  Two nodes write a key with the same timestamp, and one write waits for a majority. The durability check did
  not count a copy whose conflict was still open, and reported a missing copy.
name: quorum_ack_with_equal_timestamps
seed: 2

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/2=history:network-over-local h/8=history:prefer-network
    collision: oldest
    buggify: hold-push drop-pull

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 1s put a k1 v1 ack=2
  - 1s put a k2 v2 ttl=117.1ms
  - 1.8888s put a k3 v3 ttl=5.1728s
  - 5.3088s put a k3 v4
  - 5.3188s delete b k4
  - 7.5588s get b k5
  - 8.2688s put a k3 v5 ack=majority
  - 8.2688s put b k3 v6
  - 8.2788s delete a k6
