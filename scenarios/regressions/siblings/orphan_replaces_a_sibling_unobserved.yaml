about: >
  A write replaces a sibling, and is orphaned before any message shows it. The sibling is not lost. From seed 16502785.
seed: 16502785

cluster:
  nodes: [a]
  later: [b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: c/=counter cell/c/=counter h/1=siblings h/4=history:fail h/5=siblings h/6=history:prefer-network h/8=history:fail

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s join b
  - 0s cut b -> a
  - 0s put b h/1 v1 saw=last
  - 0s crash b
  - 0s restart b
  - 0s delete b h/1
  - 0s put b h/1 v2
  - 0s delete a h/1 saw=last
  - 400ms put a h/1 v3 saw=last
