about: >
  A node joins its increment with a version that has passed a deadline, which ends that increment. Later sums rightly lack it.
seed: 2
last_phase: hold

cluster:
  nodes: [a, b, c, d]

network: { delay: 9.4ms..43.6ms, loss: 18%, duplicate: 0.167, corrupt: 0.5%, late: 0.8%, burst: 12, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1s
  drift: 0ppm
  a: { skew: +0s, granularity: 1s, drift: -449ppm }
  b: { skew: -3.491s, granularity: 1s, drift: 412ppm }
  c: { skew: -44ms, granularity: 1s, drift: -485ppm }
  d: { skew: +0s, granularity: 1s, drift: 295ppm }
disks: { persist: 1ms..39.4ms, on_crash: lose unpersisted, spikes: 1.9%, past_starts: 5000 }

timeline:
  - 1.8377s put a k1 v1 ttl=137.6ms
  - 2.242s put c k2 v2 ttl=17.8468s
  - 4.7248s add b cell/limit 128
  - 4.7425s add b cell/limit 256 ttl=550.3ms
  - 4.8147s add d cell/limit 512
  - 4.8247s add a cell/limit 32
  - 5.4125s expire a cell/limit 133.7ms
  - 5.4125s put d k4 v5
  - 5.4224s put b k4 v6
  - 5.8781s add b cell/reset 16
  - 9.051s add c cell/limit 1024
  - 9.151s add a cell/limit 16
  - 9.151s add d cell/limit 2
  - 9.161s add a cell/limit 4
  - 9.261s add d cell/limit 8192
