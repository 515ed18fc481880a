about: >
  A client asks a new node after it has adopted retired origins, and before its copy begins. The node must not remember
  this as the end of the copy.
seed: 1

cluster:
  nodes: [a, b]
  later: [c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 200ms
    stream_credit: 4000

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1.19s delete b h/2
  - 1.29s apply a put t/13 call13
  - 1.39s crash a
  - 1.39s restart a
  - 1.49s apply a put t/16 call16
  - 1.5s crash a
  - 1.51s restart a
  - 1.6386s apply a put t/19 call19
  - 1.6386s crash a
  - 1.6386s restart a
  - 1.6486s delete a f/9
  - 3.6486s join c
  - 3.6886s watch c "" limit=2
  - 3.6986s watch c t/
