about: >
  b and c copy from each other while both are empty. b then gets the data from a, and joins the quorum. c must not end
  its copy because it has all that b had before.
seed: 9015670

cluster:
  nodes: [a, b, c]

network: { delay: 12.2ms..28.3ms, loss: 0.097, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 18, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +0s, granularity: 1ms, drift: -426ppm }
  b: { skew: +0s, granularity: 1ms, drift: -121ppm }
  c: { skew: +0s, granularity: 1ms, drift: -225ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 685.6ms put a h/1 v1
  - 1.6434s put a c/1 v2
  - 2.726s read b u/3
  - 4.2571s put a f/6 v3
  - 4.9575s watch c ""
  - 5.4645s get c f/2
  - 6.3727s put a f/10 v4
  - 6.9015s crash c after-persist
  - 6.9985s get b f/10
  - 8.1927s restart c
  - 9.4822s put a f/16 v5
  - 9.8406s put c c/3 v6
  - 9.8464s delete b f/4
  - 10.8464s watch c ""
