about: >
  A backup from the middle of a bootstrap knows a member that has left since. The bootstrap must end once the operator
  has removed that member. From seed 16510870.
seed: 5

cluster:
  nodes: [a, b]
  later: [c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..27.9ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1000000 }

timeline:
  - 5.5552s set delay 343ms..374.6ms
  - 5.5552s join c
  - 6.1131s crash b
  - 6.2985s wipe b
  - 6.4839s restart b
  - 7.3205s leave c
  - 7.3205s snapshot b
  - 7.3205s set delay 7.4ms..11.3ms
  - 42.9172s crash b
  - 43.246s crash a
  - 44.0377s restore b
  - 44.0377s restart b
  - 44.875s clone b a
