about: >
  a never meets the others, and founds the partitions alone. The deletes that they collect are not owed to it.
seed: 4

cluster:
  nodes: [a, b, c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =2x1 c/=1@site=x
  - 0s cut a -> b
  - 0s cut a -> c
  - 1s delete c k1
  - 5.3s delete c k2 saw=last
