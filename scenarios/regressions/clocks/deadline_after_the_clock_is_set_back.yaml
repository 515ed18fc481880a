about: >
  A clock is set back by more than max_clock_drift between an increment and a deadline for it. The deadline ends the
  increment, although its timestamp is later.
seed: 3

cluster:
  nodes: [a]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +28.744s, granularity: 1ms, drift: 451ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 10ms add a cell/limit 1
  - 10ms skew a -33.723s
  - 10ms expire a cell/limit 7.2091s
