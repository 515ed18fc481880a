about: >
  Node d increments a counter before any other node knows it, and the others retire the generation of its origin. The
  resync gave the version a new dot, but the increment kept its origin and was dropped.
seed: 5

cluster:
  nodes: [a, b, c, d, e]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 8s
    policies: c/=counter cell/c/=counter
    stream_credit: 1000

network: { delay: 18.3ms..180.5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..3.3ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 100 }

timeline:
  - 0s isolate d
  - 200ms put b f/0 v0.1
  - 400ms put e c/2 +9
  - 400ms put a h/2 v2.1
  - 1.1s put c c/3 +9
  - 2.1s put b h/2 v9.1
  - 2.1s put d c/2 +2
  - 7.1s put c c/2 +9

check:
  - get everywhere c/2 is 20
