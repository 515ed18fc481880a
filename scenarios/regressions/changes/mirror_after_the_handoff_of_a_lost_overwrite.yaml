about: >
  The only replica of a partition has a corrupt overwrite, and moves to a. A mirror with the earlier value must start over.
  Found by seed 18906404 of random-dense.
seed: 1

cluster:
  nodes: [a, b, c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =4x1
  - 0s put a h/7 v1
  - 0s watch a "" limit=9
  - 100ms put b h/7 v2
  - 1.1s corrupt b
  - 1.1s capacity a 4
  - 1.1s crash a
  - 1.1s restart a
  - 2.1s watch a "" limit=9
