about: >
  The first write of a process is a pop. It read all GC watermarks.
seed: 19600938

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1000000 }

timeline:
  - 1.1s redis a ZPOPMIN h/1
  - 1.1s redis b ZADD h/1 4 y
