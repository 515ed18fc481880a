about: >
  Node c writes alone, under an old origin, and joins while b hears nothing. All members that b knows had agreed to retire
  that generation, so b does. The others resync, and c's write stays. From seed 17518233.
seed: 17518233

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
    stream_credit: 1

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 100ms
  drift: 0ppm
  d: { skew: +37ms, granularity: 100ms, drift: 270ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 10ms delete a h/1
  - 110ms delete b h/1
  - 120ms join d
  - 120ms upgrade b
  - 5.02s delete b _ts%3A23%3Af/23
  - 6.02s put d f/25 v25.1
  - 11.52s upgrade d
  - 12.32s delete d _ts%3A23%3Af/23
  - 13.82s clog c
  - 14s delete a h/1
  - 14.1s cut c -> a
  - 14.1s join c
  - 14.18s put b f/38 v38.1
  - 14.28s upgrade a
  - 14.5309s cut c -> b
  - 14.5971s delete c f/38
  - 15.2004s unclog c
  - 16.113s crash c
  - 18.0644s heal
  - 18.5395s delete a f/5
  - 20.0308s delete d h/1
  - 22.2204s clog b
  - 23.1336s restart c
  - 24.1373s unclog b

check:
  - get everywhere f/38 is absent
