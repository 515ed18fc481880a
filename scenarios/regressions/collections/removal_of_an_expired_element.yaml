about: >
  A node misses the renewal of a hash, and a client removes a field there after the old deadline. The node wrote
  nothing, so the field came back with the renewal.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1 y 2 and EXPIRE h 3
  - 4s isolate b
  - 5s redis b EXPIRE h 9000 is 1
  - 7s redis a HDEL h x is 0
  - 8s heal
  - 12s redis b HGETALL h is "y 2"
