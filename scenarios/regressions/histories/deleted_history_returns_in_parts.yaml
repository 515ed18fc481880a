about: >
  One node has collected a deleted history, and a sync session offers it the row in several parts. It must take none of them,
  or the value would return without its delete.

seed: 3

cluster:
  nodes: [a, b, c]
  config:
    tombstone_grace: 200ms
    policies: h/=history:prefer-local
    stream_credit: 1

network: { delay: 5ms..60ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 100ms put b h/k v1
  - 200ms put c h/k v2
  - 330ms put c h/k v3 offset=1
  - 11.304s redis b DEL h/k
