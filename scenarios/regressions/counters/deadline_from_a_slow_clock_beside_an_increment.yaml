about: >
  The deadline of b has passed on the clock of a, which counts again. When b joins the two versions, its deadline must not cover
  that increment.
seed: 22

cluster:
  nodes: [a, b]

clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  b: { skew: -200s, granularity: 1ms, drift: 0ppm }

timeline:
  - 4s isolate b
  - 4s add b cell/n 1 ttl=80s
  - 4s add a cell/n 2
  - 4.1s heal

check:
  - get everywhere cell/n is 2
