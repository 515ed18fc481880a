about: >
  A node that is cut off evicts a list, and a client fills it again with a later deadline. That is no renewal of the evicted items,
  although it reaches the other node together with their markers. The item that the evicting node had not seen stays.

seed: 1

cluster:
  nodes: a b
  config: { cache_limits: [page/=64KiB] }

timeline:
  - 3s redis a RPUSH page/list one two and EXPIRE page/list 18000
  - 5s isolate b
  - 6s redis a RPUSH page/list unseen
  - 7s redis b RPUSH page/list three
  - 8s put b page/large v size=70000 ttl=9h
  - 10s redis b RPUSH page/list new and EXPIRE page/list 19000 is 1
  - 11s heal

check:
  - redis everywhere LRANGE page/list 0 -1 is "unseen new"
