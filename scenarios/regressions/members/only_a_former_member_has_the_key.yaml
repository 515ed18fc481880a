about: >
  Node c receives a write of a while it leaves, and a loses its disk before b has copied it. The key is then only on
  the disk of a former member, so a listing without it is true.
seed: 4

cluster:
  nodes: [a, b]
  later: [c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 3s
    stream_credit: 1

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..47ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 10ms put a f/6 v1
  - 10ms join c
  - 10ms put c f/28 v2
  - 110ms leave c
  - 120ms crash a
  - 120ms wipe a
  - 1.12s restart a
  - 1.22s watch a "" limit=7
  - 1.32s list a "" reverse
