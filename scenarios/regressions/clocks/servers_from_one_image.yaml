about: >
  Two servers with one wrong clock join a synchronized one. They follow it, also after it has failed.

cluster: { nodes: a, later: b c }
clocks: { synchronized: a, b: { skew: +2160h }, c: { skew: +2160h } }

timeline:
  - 2s put a login anna ttl=1h
  - 3s join b
  - 4s join c
  - 10s get b login is anna
  - 11s crash a
  - 25s get b login is anna
  - 25s get c login is anna
