about: >
  Two corruptions wait for the same slow turn. They must not flip the same bit, or the record is sound again while the checks
  take it for corrupt. Shrunk from seed 20270105130.

seed: 4

cluster:
  nodes: [b]
  later: [c, d]

network: { delay: 23.5ms..39.1ms, loss: 0%, duplicate: 10.6%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  b: { skew: -28.37s, granularity: 1ms, drift: -196ppm }
  c: { skew: +31ms, granularity: 1ms, drift: -482ppm }
  d: { skew: +746ms, granularity: 1ms, drift: 319ppm }
disks: { persist: 1ms..17.3ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1000000 }

timeline:
  - 1.0929s put b h/6 v2.2
  - 1.976s join d
  - 18.6785s slow c x19
  - 22.1464s join c
  - 22.6517s slow c x1
  - 23.8091s crash c
  - 37.1874s corrupt b
  - 40.5841s slow b x19
  - 44.0968s delete b h/4
  - 45.0497s redis b WATCH u/2 and MULTI and SET u/2 call17 and DEL u/4 and EXEC
  - 45.161s delete b h/6
  - 45.8361s corrupt b
  - 45.8987s corrupt b
  - 58.3579s slow b x1
