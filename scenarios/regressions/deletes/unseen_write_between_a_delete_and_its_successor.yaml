about: >
  b writes on an empty disk, with a timestamp before a collected delete. Its resync must orphan the value although c has a
  later one, or it reaches a first. Found by seed 18902129 of random-dense.
seed: 17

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

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s jump c +10s
  - 1s delete c k1
  - 3s crash a
  - 3s crash b
  - 3s wipe b
  - 3.01s restart b
  - 3.01s set delay 47.3ms..1.0191s
  - 3.01s put b k1 v1
  - 3.01s put c k1 v2
  - 6.01s restart a
  - 10.01s corrupt c
