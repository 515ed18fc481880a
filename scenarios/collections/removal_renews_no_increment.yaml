about: >
  An increment before the deadline expires, although another node writes and removes the same field after the
  deadline.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1 and EXPIRE h 5
  - 4s isolate b
  - 7s redis b HINCRBY h n 2
  - 9s redis a HSET h n 7
  - 10s redis a HDEL h n is 1
  - 12s heal
  - 16s redis a EXISTS h is 0
  - 16s redis b EXISTS h is 0
