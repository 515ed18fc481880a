about: >
  A new deadline does not undo a DEL, even one at a node that already takes the collection for expired.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1
  - 3s redis a SADD s x and EXPIRE s 6
  - 4s isolate b
  - 7s redis a DEL h is 1
  - 8s redis b EXPIRE h 9000 is 1
  - 8s redis b EXPIRE s 9000 is 1
  - 10s redis a DEL s is 0
  - 12s heal
  - 16s redis a EXISTS h s is 0
  - 16s redis b EXISTS h s is 0
