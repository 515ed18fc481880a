about: >
  A read ends between the start of a call and its request. The client used the new tag, and the check the earlier one.
seed: 1

cluster:
  nodes: [a]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s apply a put u/1 call6 if=absent
  - 0s read a u/1
  - 0s apply a check u/1 if=read
