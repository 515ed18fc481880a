about: >
  A tombstone became corrupt on one node, and its peer collected it before the node noticed. The durability
  check reported a lost delete.
name: corrupt_tombstone_during_gc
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
    tombstone_grace: 1s
    policies: h/1=siblings h/4=history:local-over-network h/5=siblings h/6=history:network-over-local h/8=history:network-over-local

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 100ms delete b k1
  - 200ms corrupt b
