about: >
  Of concurrent deadlines of a collection, the longest wins, and PERSIST beats them all. A deadline that has seen
  another replaces it.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1
  - 3s redis a SADD s x and EXPIRE s 9000
  - 4s isolate b
  - 7s redis a EXPIRE h 9000
  - 7s redis a PERSIST s is 1
  - 8s redis b EXPIRE h 5000
  - 8s redis b EXPIRE s 5000
  - 12s heal
  - 16s redis a TTL h is 8991
  - 16s redis b TTL h is 8991
  - 16s redis a TTL s is -1
  - 16s redis b TTL s is -1
  - 17s redis b EXPIRE h 5000
  - 18s redis a TTL h is 4999
  - 18s redis b TTL h is 4999
