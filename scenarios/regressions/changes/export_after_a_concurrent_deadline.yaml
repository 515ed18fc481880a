about: >
  A concurrent deadline ends an increment, so reads and exports lack the key. The check of exports took the value for
  one that never expires.
seed: 4

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1.01s add a cell/c/mixed 1024
  - 1.01s set loss 74.1%
  - 1.01s put a cell/c/mixed v1 ttl=157.4ms
  - 1.31s expire b cell/c/mixed 516.3ms
  - 1.31s add a cell/c/mixed 32
  - 2.31s export b ""
