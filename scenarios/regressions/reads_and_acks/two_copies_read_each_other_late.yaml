about: >
  Two new replicas copy from a third. They first read each other at a random check, long after all agreed.
seed: 4

cluster:
  nodes: [a, b, c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s place =2x5
  - 1.01s put b k1 v1
