about: >
  Two separated nodes give one key different types. A string hides a hash, and a hash hides a list until it is empty.
  DEL removes all of them.

cluster:
  nodes: a b

timeline:
  - 4s isolate b
  - 7s redis a SET k 7
  - 7s redis a RPUSH l 5
  - 8s redis b HSET k x 1
  - 8s redis b HSET l x 1
  - 12s heal
  - 16s redis a GET k is 7
  - 16s redis b GET k is 7
  - 16s redis b HGET k x is WRONGTYPE
  - 16s redis a TYPE l is hash
  - 16s redis b TYPE l is hash
  - 17s redis a DEL k is 1
  - 17s redis a HDEL l x is 1
  - 18s redis a TYPE k is none
  - 18s redis b TYPE k is none
  - 18s redis a LRANGE l 0 -1 is 5
  - 18s redis b LRANGE l 0 -1 is 5
