about: >
  The only copy of a version is lost. The collector waited until its dot was stable, and removed nothing any more.
seed: 19600002

cluster:
  nodes: [a]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s redis a HSET k x v1 y v2 cell 3298534883328
  - 1s redis a MULTI and DEL k and EXPIRE k 90000 and HGETALL k and EXEC
  - 1.01s corrupt a
