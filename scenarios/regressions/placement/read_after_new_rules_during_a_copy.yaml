about: >
  A node gets new placement rules before its first copy has ended. It must not call a key absent that it has not copied yet.
seed: 1

cluster:
  nodes: [a, b]

clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +5ms, granularity: 1ms, drift: 59ppm }
  b: { skew: +0s, granularity: 1ms, drift: 499ppm }
disks: { persist: 1ms..15.9ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 100ms drop 3rd handshake b -> a
  - 100ms drop 1st step b -> a
  - 100ms put b f/0 v1 ack=majority
  - 100ms put b h/5 v2
  - 1.1s drop 3rd..12th handshake a -> b
  - 1.1s drop 6th member-table b -> a
  - 1.1s drop 4th..7th handshake b -> a
  - 1.1s crash b
  - 1.1s place =2x2
  - 1.1s watch a h/ limit=18
  - 1.1s crash a
  - 1.1s restart b
  - 1.1s restart a
  - 1.46s read a h/5
