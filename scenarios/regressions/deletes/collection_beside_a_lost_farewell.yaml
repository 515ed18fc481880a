about: >
  Node c has left unheard. Node a collects an expired cell, and b restarts before it does. It must now wait for c, so
  their sync sessions find a difference until an operator removes c.
seed: 10032254

cluster:
  nodes: [a, b]
  later: [c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s join c
  - 4s add b cell/c/renewed 8 ttl=22.5766s
  - 4.01s cut a -> c
  - 4.01s cut b -> c
  - 7.01s leave c
  - 17.01s delete b k1
