about: >
  A node keeps its branch of a deleted history under prefer-local. The others have collected the delete and retired the origins,
  but must take the branch, also if it arrives in parts.
seed: 8

cluster:
  nodes: [a]
  later: [d, e]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    policies: c/=counter cell/c/=counter h/2=history:prefer-local h/8=history:network-over-local
    stream_credit: 4000

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 10ms join d
  - 10ms join e
  - 10ms cut e -> a
  - 10ms put d h/2 v1
  - 10ms put a h/2 v2 offset=6
  - 10ms leave d
  - 10ms crash a
  - 10ms restart a
  - 1.01s put e h/2 v3 offset=2
  - 1.01s delete a h/2
  - 1.01s join d
  - 1.11s put d h/2 v4
  - 1.11s crash a
  - 1.11s restart a
  - 1.21s put a h/2 v5 offset=5
