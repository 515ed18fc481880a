about: >
  A key is deleted without evidence. The new node d imports its value, and a resync removes it.
  A second import must not restore the value before d has learned that the cluster has seen it.
seed: 4

cluster:
  nodes: [a, c]
  later: [d]
  config:
    old_deletes: true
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
  - 100ms put c h/3 v1
  - 100ms put c f/8 v2
  - 200ms export a ""
  - 200ms delete c h/3
  - 2.2s join d
  - 2.2s import d
  - 2.3s import d
  - 3.3s skew a -1s

check:
  - get everywhere h/3 is absent
