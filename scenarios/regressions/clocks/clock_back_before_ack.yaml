about: >
  A write waits for a second node while the clock jumps back by a year. A delete of the same key must get a
  later timestamp than the write, although the write is not acknowledged yet.
name: clock_back_before_ack
seed: 3

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 19.04s partition b | a
  - 20.52s put b k1 v1 ack=2
  - 20.52s jump b -31536000s
  - 20.52s delete b k1
