about: >
  Three deletes have one timestamp, and the author of one is unknown to the checks. The greatest was collected, and
  still counts when a lesser one returns.
seed: 4

cluster:
  nodes: [a, b, c]
  later: [d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    collision: oldest
    stream_credit: 1

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =2x3
  - 4.6136s join d
  - 5.6136s cut d -> a
  - 5.6136s cut d -> b
  - 5.6136s cut d -> c
  - 7.7574s put b h/4 v32.1
  - 8.0763s remove d
  - 9.1055s put b h/4 v36.1
  - 12.802s upgrade d
  - 15.6395s put c f/57 v57.1 ttl=14.2769s
  - 22.2845s upgrade c
  - 26.7333s upgrade b
  - 27.5736s put c h/6 v94.1
  - 29.789s delete b f/92
  - 30.0262s put a f/103 v103.1
  - 55.0273s delete d h/5
  - 55.0274s delete a h/5
  - 57.2118s put d f/140 v192.1
