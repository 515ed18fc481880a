about: >
  A slow disk makes a turn longer than the short probe interval of a peer, and later the suspect really dies.
  These changes of state are not flapping.
name: slow_disk_then_death
seed: 4

cluster:
  nodes: [a, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s

network: { delay: 19.8ms..128ms, loss: 0%, duplicate: 0.216, corrupt: 0%, tail: 1.9%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +796ms, granularity: 1ms, drift: 19ppm }
disks: { persist: 1ms..267.9ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 0s configure c probe_interval 71.8ms
  - 100ms put c k1 v1 ttl=49.1941s
