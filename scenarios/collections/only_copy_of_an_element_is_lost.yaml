about: >
  The only copy of a field becomes corrupt. That node refuses the hash until a client deletes it.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1
  - 4s isolate b
  - 5s redis b HSET h y 2
  - 6s corrupt b h%00%01hy
  - 7s redis b HGETALL h
  - 8s heal
  - 14s redis b HLEN h
  - 15s redis b DEL h and HSET h z 3
  - 16s redis a HGETALL h is "z 3"
  - 16s redis b HGETALL h is "z 3"
