about: >
  A node starts with a clock that is two days ahead, and its only peer is removed. It then has no other clock to ask.
  The check counted the disk of the removed member as a peer.

seed: 19903011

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
  - 0s redis a MULTI and HSET page/2h user a data v2_______________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________________ and EXPIRE page/2h 90000 and EXEC
  - 1s skew a +172800s
  - 2s upgrade a
  - 2s crash b
  - 6s remove b
  - 6.01s redis a RPUSH jobs j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j and DEL jobs
