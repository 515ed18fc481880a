about: >
  A replica loses an only copy while a member is down. It had too many gaps to give up its doubtful dots, so its streams never ended.
seed: 11

cluster:
  nodes: [a, c]
  later: [d, e]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    stream_credit: 400
    buggify: compare-always

network: { delay: 1.9ms..3.5ms, loss: 29.8%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 13, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: -25.5s, granularity: 1ms, drift: -98ppm }
  c: { skew: -7ms, granularity: 1ms, drift: -423ppm }
  d: { skew: +0s, granularity: 1ms, drift: -367ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 24.3121s cut e -> a
  - 24.4743s join e
  - 24.6647s heal
  - 25.7225s cut e -> a
  - 26.0751s heal
  - 27.1329s cut e -> a
  - 27.1329s cut e -> c
  - 27.1893s leave e
  - 27.8382s heal
  - 28.1346s join d
  - 28.7313s delete c k1
  - 28.7313s delete d k1 ack=majority
  - 28.9385s delete c k2
  - 29.3061s leave d
  - 29.7567s put c k3 v1
  - 30.3923s add a cell/reset 2
  - 30.5032s put c k4 v2
  - 31.3432s put c k1 v3
  - 31.6097s put c k3 v4
  - 31.6097s add c cell/reset 128
  - 31.6197s add c cell/reset 512
  - 31.6197s add c cell/mixed 8
  - 39.0052s corrupt c
