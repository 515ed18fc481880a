about: >
  Two equal commands get equal replies. QUEUE took them for one pop.
seed: 19601459

cluster:
  nodes: [a]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s redis a RPUSH k v1
  - 0s redis a LMOVE k k LEFT RIGHT
  - 0s redis a LMOVE k k LEFT RIGHT
