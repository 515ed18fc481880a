about: >
  A clock is set back so far that a short deadline has passed at once for the other node. No renewal can be in time for it, and
  the checks must accept that. Found by seed 8518880.
seed: 8518880

cluster:
  nodes: [a, b]

clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  b: { skew: +15.546s, granularity: 1ms, drift: 234ppm }

timeline:
  - 1s add a cell/c/renewed 1 ttl=600.6ms
  - 1s jump a -32.446s
  - 1s jump a -33.498s
  - 1s add b cell/c/renewed 4096
  - 1s expire b cell/c/renewed 86400s
  - 1s add a cell/c/renewed 32768 ttl=86400s
  - 1.006s add a cell/c/renewed 274877906944 ttl=2s
  - 1.1s add b cell/c/renewed 1024 ttl=86400s
  - 1.1s expire a cell/c/renewed 86400s
  - 3.877s skew b -20s
