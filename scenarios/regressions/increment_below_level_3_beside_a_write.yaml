about: >
  A write replaces an increment from below cluster level 3 that it has not seen. The checks must not add that one to the later
  ones. Found by seed 8021198.
seed: 1000

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: c/=counter cell/c/=counter h/1=siblings h/4=history:network-over-local h/8=history:prefer-local

clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: -330ms, granularity: 1ms, drift: 350ppm }
disks: { persist: 1ms..41.7ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 100ms drop 1st step b -> a
  - 100ms drop every pong b -> a
  - 100ms drop 3rd..10th gossip b -> a
  - 100ms drop 1st..6th ping b -> a
  - 100ms drop 1st..14th handshake b -> a
  - 100ms put b c/3 +7
  - 1.1s upgrade b
  - 1.1s put a c/3 100
  - 1.11s drop 2nd..3rd handshake a -> b
  - 1.11s put b c/3 +8
  - 2.11s put b c/3 +3
  - 2.11s put a c/3 +7
