about: >
  A flipped bit changed the format byte of a record, which the checksum did not cover. The node read the
  record in another format and served a write that no client had made.
name: corrupt_format_byte
seed: 5358

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 150ms
    tombstone_grace: 1s
    policies: h/1=siblings h/5=siblings

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 3.9139s put a h/1 v1
  - 3.9152s put c h/1 v2
  - 26.6621s corrupt c
