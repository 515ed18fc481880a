about: >
  A write reached all replicas after a listing had begun, and before another call at the same node. LIST demanded it of
  the listing. Shrunk from seed 6000238.
seed: 2

cluster:
  nodes: [a, b]
  later: [c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..273.8ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 5000 }

timeline:
  - 0s place =2x2 f/1=1@site=x
  - 100ms join c
  - 1.8s apply a put u/3 call12 if=read
  - 1.8s list c "" limit=7 reverse
  - 1.9s watch c "" limit=20
