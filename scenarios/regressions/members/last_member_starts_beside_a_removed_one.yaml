about: >
  The last member restarts while a removed one returns. It was ready before it had asked its seed node.
seed: 19600438

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s isolate a
  - 4s remove b
  - 4s put b filler v1
  - 4s crash a
  - 4s restart a
  - 4s redis a PING
