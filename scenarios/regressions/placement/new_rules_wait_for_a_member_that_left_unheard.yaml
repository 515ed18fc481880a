about: >
  Node b leaves while it is cut off, so the new placement rules of a wait for it. They apply once the operator has
  removed b.
seed: 9113747

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 1s
    rules_wait: "true"

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s isolate b
  - 1s leave b
  - 1s place =2x2
  - 11.9s put a k1 v1
