about: >
  A command waits for the repair of an element. The next one took the key for absent.
seed: 3

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s redis a MULTI and HINCRBY k cell 2 and SADD k y and HLEN k and EXEC
  - 2.01s corrupt a
  - 2.01s redis a HINCRBY k cell 4
  - 2.01s redis a PEXPIRE k 400
