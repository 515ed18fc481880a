about: >
  A new member whose clock is two hours ahead becomes the only replica of a living value. It must go by the clocks of the
  others.

cluster: { nodes: a b, later: c, capacity: { c: 64 }, config: { placement: [=1x1], tombstone_grace: 5s } }
clocks: { compared: false, c: { skew: +120m } }
timeline:
  - 8s put a k alive ttl=40m
  - 15s join c
  - 60s skew c +0s
  - 70s read a k is alive
