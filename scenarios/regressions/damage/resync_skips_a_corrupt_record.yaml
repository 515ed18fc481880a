about: >
  Node c is restored with a corrupt record of two siblings that were deleted since. Its resync skipped that record. The
  scrub then saved the readable sibling, which came back.
seed: 7
last_phase: hold

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    policies: f/18=siblings
    rules_wait: "true"

network: { delay: 19.7ms..45.3ms, loss: 15.6%, duplicate: 0%, corrupt: 0.8%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 100ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s label a site=x
  - 3.0722s crash c mid-send
  - 3.1212s restart c
  - 10.7603s put b f/18 v18.1
  - 14.6349s put c f/18 v18.2
  - 16.1307s crash c before-sync
  - 16.484s place =1x2 c/=1@site=x
  - 16.5458s crash a
  - 16.5458s restart a
  - 16.6593s crash b
  - 16.6593s restart b
  - 16.9737s restart c
  - 20.7164s pause a
  - 23.1008s resume a
  - 23.787s crash c after-sync
  - 28.0085s corrupt c
  - 29.9263s restart c
  - 30.8784s snapshot c
  - 33.3666s delete a f/18
  - 45.8198s crash c
  - 47.0923s restore c
