about: >
  The only holder replaces an expired sibling by a write that nobody observes. Once that write is in the GC cut, a later
  delete need not name the expired one.
seed: 3

cluster:
  nodes: [a, b]
  later: [c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 8s
    policies: h/1=siblings h/4=history:local-over-network h/5=siblings

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..168.9ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 5000 }

timeline:
  - 0s place =2x1
  - 0s downgrade a
  - 700ms put a h/1 v1 saw=last ttl=1.7062s
  - 5.7s put b h/1 v2
  - 5.71s get a h/1
  - 5.71s delete a f/24
  - 14.41s delete a h/1 saw=last
  - 14.51s skew c -1s
