about: >
  The tombstone on b is corrupt, and a has collected its own. Node b forgot the delete, and its slow clock gave the next
  write of the key an earlier timestamp.
seed: 10019326

cluster:
  nodes: [a, b]
  config:
    old_deletes: true
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    collision: oldest

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +27.732s, granularity: 1ms, drift: -353ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s skew b -25.107s
  - 0s jump b -10s
  - 1.9s delete a k1
  - 2.9s corrupt b
  - 7.9s put b k1 v1
  - 7.91s put b k2 v2
