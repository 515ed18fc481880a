about: >
  A write is older than a collected delete, and the record of its successor is corrupt at the peer of the resync. It must be orphaned.
seed: 3005020
last_phase: hold

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 1s

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s jump c +10s
  - 1s delete c k1 ack=majority
  - 3s crash a
  - 3s crash b
  - 3s wipe b
  - 3.01s restart b
  - 3.01s set delay 47.3ms..1.0191s
  - 3.01s put b k1 v1 ack=majority
  - 3.01s put c k1 v2 ack=majority
  - 6.01s corrupt c
  - 10.01s restart a
  - 10.032s apply b put k1 x701 if=absent
