about: >
  Node c starts with a clone of the disk of a, and announces that a has left. Node b collects a delete and shows that
  only after a has returned. The check demanded that a had seen the delete.
seed: 1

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
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =4x3
  - 5s partition c b | a
  - 5s delete c k1
  - 5s place =4x1
  - 7s crash b
  - 7s restart b
  - 7s crash c
  - 7s clone a c
  - 7s restart c
  - 8.5s snapshot a
