about: >
  Both running nodes have lost their disks, and with them the news that c has left. Node b rightly waits for the data of
  c, the only member of the quorum, until an operator removes it.
seed: 4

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
  - 1s partition a c | b
  - 1s leave c
  - 1.01s crash a
  - 1.01s clone b a
  - 1.01s restart a
  - 1.01s put b k1 v1
  - 1.01s heal
  - 1.11s crash b
  - 1.11s wipe b
