about: >
  Two nodes are a hundred times slower than normal, and their last slow turns end after the faults. The
  membership check must not report the suspicions in between.
name: slow_turn_after_faults_end
seed: 2

cluster:
  nodes: [a, b]

network: { delay: 28.1ms..51.1ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..187.6ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 0s slow a x99
  - 0s slow b x100
  - 600ms put b k1 v1
