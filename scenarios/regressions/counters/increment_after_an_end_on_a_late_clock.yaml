about: >
  a learns from b's increment that a deadline has passed, and counts on while its clock is before that deadline. Its next
  renewal must not forget the end, or its increment seems to be from before it.
seed: 5

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  b: { skew: +15.546s, granularity: 1ms, drift: 234ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 4s add a cell/c/renewed 1 ttl=600.6ms
  - 4.1s jump a -65.944s
  - 4.1s add b cell/c/renewed 4096
  - 4.2s expire b cell/c/renewed 86400s
  - 4.2s add a cell/c/renewed 32768 ttl=86400s
  - 4.3s add b cell/c/renewed 1024 ttl=86400s
  - 4.3s expire a cell/c/renewed 86400s

check:
  - get everywhere cell/c/renewed is 37888
