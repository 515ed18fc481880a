about: >
  A transaction of a history existed only on a node that left for good. The check expected it everywhere.
name: history_write_on_departed_node
seed: 5

cluster:
  nodes: [a, c]
  later: [d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 8s
    policies: h/2=history:prefer-local h/4=history:local-over-network h/6=history:prefer-network
    buggify: hold-push drop-pull

network: { delay: 1ms..5ms, loss: 0.227, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 16, bandwidth: 25000 }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +0s, granularity: 1ms, drift: 395ppm }
  c: { skew: +199ms, granularity: 1ms, drift: 336ppm }
  d: { skew: +3ms, granularity: 1ms, drift: -15ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 10ms join d
  - 10ms put d h/4 v1
  - 110ms put d h/4 v2 ack=2 offset=8
  - 1.38s leave d
  - 3.38s put c h/2 v3
  - 3.38s put a h/4 v4 offset=0
  - 10.08s put c h/3 v5
