about: >
  Like `moved_increment_returns_from_a_backup`, but the restored node increments again before its resync. From seed 16514619.
seed: 1

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 3s
    policies: c/=counter cell/c/=counter

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1 }

timeline:
  - 0s crash a
  - 0s jump a +2491344000s
  - 0s wipe a
  - 0s restart a
  - 0s put a c/2 +8
  - 0s snapshot a
  - 1s snapshot b
  - 1s crash b
  - 1s crash a
  - 1s restore a
  - 1s wipe b
  - 1s restart b
  - 1s restart a
  - 1s put a c/2 +3
  - 1.03s crash b
  - 1.03s restore b
