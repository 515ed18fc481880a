about: >
  c restarts before its removal is answered, so it is a member again. The checks must count it as an owner.
  Found by seed 14752474.
seed: 14752474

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
  - 0s join c
  - 0s place =2x2 h/1=1@site=x
  - 0s crash c
  - 0s crash b
  - 0s restart b
  - 0s crash a
  - 5s remove c
