about: >
  A ping from the time when c was empty arrives while b copies from it. b must not conclude that all data is lost. Found by
  seed 18700977 of random-dense.
seed: 1

cluster:
  nodes: [b, c]

network: { delay: 1ms..5ms, loss: 21%, duplicate: 0%, corrupt: 0%, tail: 1.7%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  c: { skew: +10ms, granularity: 1ms, drift: 246ppm }
disks: { persist: 1ms..183.7ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1.1s apply c put t/5 call5 size=280000
  - 1.5s export b ""
  - 6.5s export b t/
