about: >
  A node that is cut off evicts three keys, which another one has written again or kept for good.

seed: 1

cluster:
  nodes: a b
  config: { cache_limits: [page/=64KiB] }

timeline:
  - 3s put a page/1 old ttl=5h
  - 3s put a page/2 old ttl=5h
  - 4s redis a HSET page/3 x 1 and EXPIRE page/3 18000
  - 5s isolate b
  - 6s put a page/1 new
  - 7s redis a PERSIST page/2 and PERSIST page/3 is 1
  - 8s put b page/4 v size=70000 ttl=9h
  - 12s redis b EXISTS page/1 page/2 page/3 is 0
  - 13s heal
  - 18s redis b EXISTS page/1 page/2 page/3 is 3
  - 19s redis b GET page/1 is new
