about: >
  An element that a DEL has not seen stays, and keeps the deadline. A collection that is refilled after its DEL has
  none.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1 and EXPIRE h 9000
  - 4s isolate b
  - 7s redis b HSET h y 2
  - 8s redis a DEL h is 1
  - 12s heal
  - 16s redis a HGETALL h is "y 2"
  - 16s redis b HGETALL h is "y 2"
  - 16s redis a TTL h is 8987
  - 16s redis b TTL h is 8987
  - 17s redis a DEL h and HSET h z 3
  - 18s redis a TTL h is -1
  - 18s redis b TTL h is -1
