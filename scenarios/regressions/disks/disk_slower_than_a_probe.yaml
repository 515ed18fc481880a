about: >
  b probes every 48 ms, and one write to a disk takes up to 234 ms. The suspicions that follow are true, and no member
  is called down.
seed: 3

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 3s
    buggify: hold-push drop-pull

network: { delay: 7ms..13.2ms, loss: 4.8%, duplicate: 0%, corrupt: 0%, tail: 0.2%, burst: 6, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: -1.478s, granularity: 1ms, drift: -451ppm }
  b: { skew: +0s, granularity: 1ms, drift: 370ppm }
disks: { persist: 1ms..234.4ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 12s configure b probe_interval 47.9ms
  - 14.5531s put a s/151 v1
  - 37.501s put a h/1/87 v2
  - 37.511s apply b put u/1 call7 ttl=419.5ms if=read
  - 37.6378s put a f/82 v3
  - 38.644s put b f/92 v4
  - 39.5469s put b cell/c/mixed v5 ttl=3.5052s
  - 47.3195s jump a +1s
  - 48.8168s add b cell/c/mixed 128
  - 48.8249s add a cell/c/mixed 256 ttl=1.0028s
  - 51.4814s crash b
  - 51.5304s restart b
