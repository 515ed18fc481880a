about: >
  A removed member returns after the others have removed elements and collected the tombstones. These elements stay
  away. Its own new elements and increments are accepted.

cluster:
  nodes: a b c
  config: { tombstone_grace: 500ms }

timeline:
  - 3s redis a HSET h x 1 y 2 n 10
  - 3s redis a RPUSH l 1 2
  - 3s redis a SADD s x and EXPIRE s 9
  - 4s isolate c
  - 7s redis c HSET h own 3 and HINCRBY h n 5 is 15
  - 7s redis c RPUSH l 3
  - 8s crash c
  - 9s remove c
  - 10s redis a HDEL h x n is 2
  - 10s redis a LPOP l is 1
  - 22s heal
  - 22s restart c
  - 32s redis a HGETALL h is "n 5 own 3 y 2"
  - 32s redis c HGETALL h is "n 5 own 3 y 2"
  - 32s redis a LRANGE l 0 -1 is "2 3"
  - 32s redis c LRANGE l 0 -1 is "2 3"
  - 32s redis a EXISTS s is 0
  - 32s redis c EXISTS s is 0
