about: >
  b writes a counter just before it learns of cluster level 3, and a writes it concurrently at that level. The later
  value must replace the earlier one, and not add to it. From seed 16110733.
seed: 3

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 8s
    policies: c/=counter cell/c/=counter h/2=history:prefer-local

network: { delay: 1ms..5ms, loss: 24.9%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 15, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s put b cell/c/session 6597069766656
  - 1.01s expire b cell/c/session never
  - 1.01s put a cell/c/session 7696581394432
