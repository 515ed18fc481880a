about: >
  The only copy of an overwrite is corrupt. a copies from that node, and so claims the earlier value without holding it. A
  mirror with that value moves to a, and must start over. Found by seed 18900915 of random-dense.
seed: 21

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 100ms put b h/1 v1
  - 100ms watch b h/
  - 100ms put b h/1 v2
  - 110ms corrupt b
  - 210ms watch a h/
