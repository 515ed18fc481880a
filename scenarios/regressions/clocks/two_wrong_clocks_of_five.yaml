about: >
  Two of five servers fail, and two others leap a day ahead. These are most of those that run, but no majority.

cluster: { nodes: a b c d e }

timeline:
  - 4s put a login anna ttl=1h
  - 5s crash d
  - 5s crash e
  - 12s skew b +24h
  - 12s skew c +24h
  - 20s get a login is anna
  - 20s get b login is anna
