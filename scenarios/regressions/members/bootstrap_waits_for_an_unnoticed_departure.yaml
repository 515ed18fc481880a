about: >
  e leaves, and all messages about that are lost. The only member of the quorum then loses its disk, and learns of e as a
  member that is down. Its bootstrap must end once the operator has removed e. From seed 16412066.
seed: 16412066

cluster:
  nodes: [a, b, c, d]
  later: [e, f]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 3s
    buggify: hold-push compare-always

network: { delay: 10.1ms..13.6ms, loss: 17.4%, duplicate: 0%, corrupt: 0%, tail: 1.2%, burst: 7, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +0s, granularity: 1ms, drift: -195ppm }
  b: { skew: +0s, granularity: 1ms, drift: 222ppm }
  c: { skew: +39ms, granularity: 1ms, drift: 449ppm }
  d: { skew: +0s, granularity: 1ms, drift: -50ppm }
  e: { skew: +0s, granularity: 1ms, drift: -159ppm }
  f: { skew: +726ms, granularity: 1ms, drift: 455ppm }
disks: { persist: 1ms..210.4ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 818.9ms delete b h/1
  - 890.1ms put c f/1 v1.1
  - 890.2ms delete b f/1
  - 1.7713s expire b cell/renewed 685.6ms
  - 2.9537s put b f/3 v3.1
  - 3.1344s put a c/3 +1
  - 3.4456s put d f/3 v3.1
  - 3.7193s slow d x54
  - 3.8425s put d c/1 +7
  - 3.9748s pause c
  - 4.2995s join e
  - 4.3037s delete a f/3
  - 4.4043s join f
  - 4.4534s slow d x1
  - 4.5407s add b cell/c/limit 4 ttl=2.3599s
  - 4.8828s delete d f/1
  - 6.0871s leave e
  - 6.5252s put f h/2 v6.1
  - 6.789s delete a h/3
  - 6.8116s resume c
  - 15.3499s crash a
  - 15.382s wipe a
