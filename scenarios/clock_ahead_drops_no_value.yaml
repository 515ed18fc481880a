about: A node whose clock is two hours ahead takes a large value for expired. It must not drop it for the others while a member is away.
cluster:
  nodes: a b c
clocks: { compared: false }

timeline:
  - 5s put a login token size=5000 ttl=1h
  - 5s put b other token size=5000 ttl=1h
  - 6s crash c
  - 7s jump b +2h
  - 30s expect count a "" is 2
  - 31s jump b -2h
