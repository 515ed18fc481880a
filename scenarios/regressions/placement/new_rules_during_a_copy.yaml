about: >
  Node a restarts with new rules while it is still copying. Its new partitions counted as complete, and a listing lacked
  a key.
seed: 1

cluster:
  nodes: [a, b]

network: { delay: 23.9ms..80.7ms, loss: 0.199, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 10, bandwidth: 80000 }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +5ms, granularity: 1ms, drift: 59ppm }
  b: { skew: +0s, granularity: 1ms, drift: 499ppm }
disks: { persist: 1ms..15.9ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 100ms put b f/0 v0.1 ack=majority
  - 1.1s put b h/5 v3.1
  - 2.1s crash b disk-full
  - 2.1s place =2x2
  - 2.2s watch a h/ limit=18
  - 2.2s crash a
  - 2.2s restart a
  - 2.2s restart b
  - 2.3s list a "" limit=7 reverse
