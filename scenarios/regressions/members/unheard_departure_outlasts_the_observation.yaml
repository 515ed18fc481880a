about: >
  Node b misses that a has left, and suspects it for 30 s. Check NOGHOST judged before that suspicion could end.
seed: 5

cluster:
  nodes: [a, b]
  config:
    suspect_timeout: 30s
    tombstone_grace: 1s

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s drop 3rd member-table a -> b
  - 110ms delay 1st gossip a -> b by 1s
  - 110ms leave a
  - 1.11s wait
