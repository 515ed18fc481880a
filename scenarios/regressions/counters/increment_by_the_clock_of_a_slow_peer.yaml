about: >
  The deadline of b has passed on the clock of a, which is far ahead of its only peer. So a counts on, and the deadline ends its
  increment, too. The checks must accept it. Found by seed 8801294.
seed: 8801294

cluster:
  nodes: [a, b]

clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  b: { skew: -200s, granularity: 1ms, drift: 0ppm }

timeline:
  - 2.941s add b cell/n 1 ttl=80s
  - 3.464s add a cell/n 2
