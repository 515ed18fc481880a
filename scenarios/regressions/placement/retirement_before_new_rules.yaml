about: >
  A partition begins with the retired origins of the store that it was split from. SAFE-GC took them for a new
  retirement. Shrunk from seed 6001571.
seed: 1

cluster:
  nodes: [a]
  later: [b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..196.6ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1000000 }

timeline:
  - 100ms join b
  - 100ms delete b k1
  - 100ms place =4x3
  - 100ms crash b
  - 100ms restart b
  - 200ms partition a | b
