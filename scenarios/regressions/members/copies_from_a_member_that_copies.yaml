about: >
  The quorum is founded in an empty cluster, and its members then copy the first writes. One finishes with what another
  has so far. It may be stale, like any node that has missed a write.
seed: 5

cluster:
  nodes: [a, b, c, d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 150ms
    tombstone_grace: 8s
    stream_credit: 1
    buggify: hold-push drop-pull

network: { delay: 26.9ms..42.3ms, loss: 6.8%, duplicate: 0%, corrupt: 0%, tail: 0.6%, burst: 14, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..59.4ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1.4905s apply d put t/18 call18 and put t/19 call19 and put t/20 call20
  - 5.6105s crash a on step
  - 5.7405s clog d
  - 5.7405s restart a
  - 5.7405s watch a t/
  - 6.7405s watch a t/
