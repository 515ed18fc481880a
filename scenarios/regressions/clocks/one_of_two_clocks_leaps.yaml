about: >
  The clock of one of two nodes leaps, and that node restarts. Neither follows it. Once both have made the step, they do.

cluster: { nodes: a b }

timeline:
  - 4s put a login anna ttl=1h
  - 5s skew b +24h
  - 8s get b login is anna
  - 9s crash b
  - 10s restart b
  - 13s get b login is anna
  - 13s get a login is anna
  - 14s skew a +24h
  - 20s get a login is absent
  - 20s get b login is absent
