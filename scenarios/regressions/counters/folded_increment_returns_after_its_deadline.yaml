about: >
  A deadline from a clock that is behind has ended the increment of a retired origin, and the key has begun again.
  A node that was cut off meanwhile still counts that increment, and must not bring it back.
seed: 1

cluster:
  nodes: [a, b, c, d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    stream_credit: 4000

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +46.981s, granularity: 1ms, drift: -215ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s add c cell/limit 1
  - 1s crash c
  - 1s restart c
  - 1s delete c k1
  - 1s put a k1 v1
  - 1s put d cell/reset v2
  - 1s put b k2 v3
  - 2s jump c -25.614s
  - 2s add a cell/limit 16
  - 2.01s add c cell/limit 512 ttl=448.8ms
  - 2.01s isolate d
  - 2.01s add d cell/limit 8
  - 4s add b cell/limit 32
  - 5s heal
