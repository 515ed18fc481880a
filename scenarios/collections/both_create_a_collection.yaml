about: >
  Two separated nodes create the same hash and the same set. All elements stay.

cluster:
  nodes: a b

timeline:
  - 4s isolate b
  - 7s redis a HSET h x 1 is 1
  - 7s redis a SADD s x is 1
  - 8s redis b HSET h y 2 is 1
  - 8s redis b SADD s y is 1
  - 12s heal
  - 16s redis a HGETALL h is "x 1 y 2"
  - 16s redis b HGETALL h is "x 1 y 2"
  - 16s redis a SMEMBERS s is "x y"
  - 16s redis b SMEMBERS s is "x y"
  - 16s redis a DBSIZE is 2
