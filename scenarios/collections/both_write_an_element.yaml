about: >
  Two separated nodes write the same field and the same score. The later write wins.

cluster:
  nodes: a b

timeline:
  - 4s isolate b
  - 7s redis a HSET h x 5
  - 7s redis a ZADD z 5 x
  - 8s redis b HSET h x 2
  - 8s redis b ZADD z 2 x
  - 12s heal
  - 16s redis a HGET h x is 2
  - 16s redis b HGET h x is 2
  - 16s redis a ZRANGE z 0 -1 WITHSCORES is "x 2"
  - 16s redis b ZRANGE z 0 -1 WITHSCORES is "x 2"
