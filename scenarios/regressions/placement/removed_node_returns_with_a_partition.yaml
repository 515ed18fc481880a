about: >
  A lone replica collects a delete while c is removed. c returns with a replica of its own, and resyncs. It was no
  member at the time of the collection, so SAFE-GC does not apply to it.
seed: 1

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
  - 100ms put b k1 v1
  - 100ms join c
  - 200ms cut c -> a
  - 200ms cut c -> b
  - 5.2s remove c
  - 5.2s place =2x1
  - 5.2s crash a
  - 5.2s restart a
  - 5.21s crash b
  - 5.21s restart b
  - 5.21s crash c
  - 5.21s restart c
  - 12.98s delete b k2
  - 35.03s put c k3 v2
