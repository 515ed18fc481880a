about: >
  A node with a new disk and a new member wrote at the same time, under generations that the old member had
  retired. The nodes voted about the two values again and again.
name: retired_origins_on_new_disks
seed: 5

cluster:
  nodes: [a, b]
  later: [c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1000000 }

timeline:
  - 0s crash a
  - 0s join c
  - 0s wipe a
  - 0s restart a
  - 0s put a k1 v1
  - 0s put c k1 v2
