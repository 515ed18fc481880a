about: >
  In the full world, the sync of a delete fails, and the next process finds it in the cache and collects it. The check
  had never seen the delete, and reported the value as lost.
seed: 10011006

cluster:
  nodes: [a]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s put a h/1 v1
  - 10ms crash a io-error
  - 10ms delete a h/1
  - 20ms watch a ""
