about: >
  Increments of a score add up. Those of a field also count on top of a write that has not seen them.

cluster:
  nodes: a b

timeline:
  - 3s redis a ZADD z 1.5 x
  - 3s redis a HSET h x 1
  - 4s isolate b
  - 7s redis a ZINCRBY z 1 x is 2.5
  - 7s redis b ZINCRBY z 1 x is 2.5
  - 7s redis a HINCRBY h x 2 is 3
  - 8s redis b HSET h x 10
  - 12s heal
  - 16s redis a ZSCORE z x is 3.5
  - 16s redis b ZSCORE z x is 3.5
  - 16s redis a HGET h x is 12
  - 16s redis b HGET h x is 12
