about: >
  An older delete reached a node that had already collected a later one. The durability check reported the
  later delete as lost.
name: late_delete_after_gc
seed: 2

cluster:
  nodes: [a]
  later: [b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 8s
    policies: h/1=siblings h/2=history:network-over-local h/4=history:prefer-network h/5=siblings

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 0s join b
  - 0s cut b -> a
  - 0s delete b k1
  - 10ms delete a k1
  - 9.01s delete b k2 saw=last
