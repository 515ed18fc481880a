about: >
  A node with a cache does not hold all its partitions. It must not poll the others while nothing changes. From seed 1 of random-mixed.

cluster: { nodes: a b, config: { placement: [=1x1], cache_limits: [page/=64KiB] } }

timeline:
  - 10s put a page/1 v ttl=24h
