about: >
  A restored node resyncs, and its peers then resync from it before it has the current counter. The increments from
  before cluster level 3 must not count as deleted.
seed: 1

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 3s
    policies: c/=counter cell/c/=counter h/1=siblings h/5=siblings
    stream_credit: 4000

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s downgrade b
  - 1s put c c/1 +5
  - 1.01s delete b h/4
  - 1.11s put a c/1 +5
  - 3.11s upgrade c
  - 6.11s put b h/1 v28.2 saw=last ttl=2.3032s
  - 6.11s upgrade b
  - 6.11s put b h/4 v30.2
  - 6.11s crash b
  - 6.11s restart b
  - 6.61s put b h/3 v31.1
  - 6.91s snapshot b
  - 6.91s put c c/1 +9
  - 11.91s crash b
  - 11.91s restore b
