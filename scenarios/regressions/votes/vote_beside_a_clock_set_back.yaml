about: >
  Node b keeps a value expired after its clock is set back by a year, while node a writes the result of a vote on it.
  The check took the expiry for a delete.
seed: 5

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 21.5%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s put a k1 v1 ttl=115.7ms
  - 1s put b k1 v2
  - 2s jump b -31536000s
  - 2.1s crash b
