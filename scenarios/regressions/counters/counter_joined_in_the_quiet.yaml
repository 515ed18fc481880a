about: >
  Garbage collection joins the concurrent versions of a counter, and the peers pull the result. The node did not log
  this, so QUIET saw no reason for the streams. Shrunk from seed 6004296.
seed: 6004296

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 8s

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s add a cell/c/limit 128 ttl=15.1731s
  - 1s add b cell/c/limit 256
