about: >
  A write survives a later HDEL or DEL that has not seen it, even if it changed nothing. It is gone if the remover saw
  a later write of that element.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1
  - 3s redis a SADD s x y
  - 4s isolate b
  - 7s redis a HSET h x 2 y 1
  - 7s redis a SADD s x is 0
  - 8s redis b HSET h y 2
  - 9s redis b HDEL h x y is 2
  - 9s redis b DEL s is 1
  - 12s heal
  - 16s redis a HGETALL h is "x 2"
  - 16s redis b HGETALL h is "x 2"
  - 16s redis a SMEMBERS s is x
  - 16s redis b SMEMBERS s is x
