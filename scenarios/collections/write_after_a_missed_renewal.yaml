about: >
  A node misses a renewal, sees the hash expire, and writes it anew. The old elements return with the renewal.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1 and EXPIRE h 5
  - 4s isolate b
  - 7s redis b EXPIRE h 9000 is 1
  - 10s redis a HSET h y 2 and HLEN h is 1
  - 12s heal
  - 16s redis a HGETALL h is "x 1 y 2"
  - 16s redis b HGETALL h is "x 1 y 2"
  - 16s redis a TTL h is 8991
  - 16s redis b TTL h is 8991
