about: >
  A forwarded delete expects an absent key, and meets a new collection. ANSWER took its refusal for wrong.
seed: 1

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =2x1
  - 100ms redis b DEL h/1
  - 100ms redis b MULTI and PEXPIRE h/1 2000 and SADD h/1 x y z and SMEMBERS h/1 and EXEC
