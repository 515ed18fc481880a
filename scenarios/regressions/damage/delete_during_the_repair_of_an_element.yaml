about: >
  A command waits for the repair of an element. A delete took the key for absent, and left the hash.
seed: 2

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s redis a HSET k x v1 y v2 cell 3298534883328
  - 800ms corrupt b
  - 800ms redis b HDEL k y
  - 800ms redis b DEL k
