about: >
  New placement rules split the keys. Each collection moves as a whole, with its deadline, and every node answers for
  it.

cluster:
  nodes: a b c
  config: { tombstone_grace: 500ms }

timeline:
  - 3s redis a HSET h x 1 y 2 and EXPIRE h 9000
  - 3s redis b ZADD z 2 x 1 y
  - 3s redis c RPUSH l 1 2 3
  - 3s redis a SADD s x and EXPIRE s 9
  - 5s place =4x2
  - 6s crash a
  - 6s restart a
  - 7s crash b
  - 7s restart b
  - 8s crash c
  - 8s restart c
  - 30s redis a HGETALL h is "x 1 y 2"
  - 30s redis b HGETALL h is "x 1 y 2"
  - 30s redis c HGETALL h is "x 1 y 2"
  - 30s redis a ZRANGE z 0 -1 is "y x"
  - 30s redis b ZRANGE z 0 -1 is "y x"
  - 30s redis c ZRANGE z 0 -1 is "y x"
  - 30s redis a TTL h is 8973
  - 30s redis b TTL h is 8973
  - 30s redis c TTL h is 8973
  - 30s redis a EXISTS s is 0
  - 30s redis b EXISTS s is 0
  - 30s redis c EXISTS s is 0
  - 31s redis a LPOP l is 1
  - 32s redis b LPOP l is 2
  - 33s redis c LPOP l is 3
