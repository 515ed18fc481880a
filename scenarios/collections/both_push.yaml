about: >
  Two separated nodes push to one list. All items stay, in the order of their times.

cluster:
  nodes: a b

timeline:
  - 4s isolate b
  - 7s redis a RPUSH l 1
  - 8s redis b RPUSH l 2
  - 9s redis a RPUSH l 3
  - 10s redis b LPUSH l 0
  - 12s heal
  - 16s redis a LRANGE l 0 -1 is "0 1 2 3"
  - 16s redis b LRANGE l 0 -1 is "0 1 2 3"
