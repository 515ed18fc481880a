about: >
  Node b catches up, and so sends its commands on a hash to a. The clock of a is two days behind, so the new deadline
  has passed at b. The judge allowed that only with placement rules.
seed: 5

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s skew a -172800s
  - 2s delay 1st gossip a -> b by 150ms
  - 2s redis a HSET login/3h seen b and HGETALL login/3h
  - 2.01s crash b
  - 2.01s restart b
  - 2.01s redis b HSET login/3h seen c and HGETALL login/3h
  - 2.01s redis b EXPIRE login/3h 90100
  - 3s skew a +0s
