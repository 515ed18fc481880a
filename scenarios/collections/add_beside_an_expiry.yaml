about: >
  A deadline ends all elements before it, also those that its writer never saw. Later ones stay.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1
  - 4s isolate b
  - 6s redis a EXPIRE h 3
  - 7s redis b HSET h y 2
  - 10s redis b HSET h z 3
  - 12s heal
  - 16s redis a HGETALL h is "z 3"
  - 16s redis b HGETALL h is "z 3"
  - 16s redis a TTL h is -1
  - 16s redis b TTL h is -1
