about: >
  A backup with a vote result of a retired origin is restored twice. Each resync gives the result a new dot. These copies
  are no further votes, and lose to the later value. From seed 16901327.
seed: 3

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 3s
    stream_credit: 1000

network: { delay: 17.1ms..21.2ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 538.3ms put b k1 v1
  - 538.3ms put a k1 v2
  - 638.3ms crash a
  - 638.3ms restart a
  - 638.3ms snapshot a
  - 638.3ms crash b
  - 638.3ms restart b
  - 638.3ms delete b k1
  - 638.3ms put a k1 v3
  - 1.6383s crash b
  - 1.8383s restart b
  - 4.4383s put b k1 v4
  - 5.4383s crash b
  - 5.4383s wipe b
  - 5.4383s restart b
  - 9s crash a
  - 9s restore a
  - 9s restart a
  - 10s crash a
  - 10s restore a
  - 10s restart a
  - 15s expect get a k1 is v4
  - 15s expect get b k1 is v4
