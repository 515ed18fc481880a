about: >
  Node c patches a value while it is removed, and the others truncate that value. It returned and dropped its replica
  before a sync session had sent the value, so the patch stayed hidden for ever.
seed: 3

cluster:
  nodes: [a, b]
  later: [c, d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 8s
    policies: h/2=history:local-over-network

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s label b zone=1
  - 0s label c zone=1
  - 100ms put b h/2 v1
  - 100ms join c
  - 100ms join d
  - 1.1s cut c -> a
  - 1.1s cut c -> b
  - 1.1s cut c -> d
  - 2.56s remove c
  - 2.56s place =4x3 h/1=1@site=x
  - 2.56s put b h/2 v2
  - 15.56s put c h/2 v3 offset=8
