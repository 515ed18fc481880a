about: >
  The only copy of a field becomes corrupt. The hash then has one field less, on both nodes.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1
  - 4s isolate b
  - 5s redis b HSET h y 2
  - 6s corrupt b h%00%01hy
  - 7s redis b HGETALL h
  - 8s heal
  - 20s redis a HLEN h is 1
  - 20s redis b HLEN h is 1
  - 20s redis a HGETALL h is "x 1"
  - 20s redis b HGETALL h is "x 1"
