about: >
  Two separated nodes pop the same item. The next one stays.

cluster:
  nodes: a b

timeline:
  - 3s redis a RPUSH l 1 2
  - 4s isolate b
  - 7s redis a LPOP l is 1
  - 7s redis b LPOP l is 1
  - 12s heal
  - 16s redis a LRANGE l 0 -1 is 2
  - 16s redis b LRANGE l 0 -1 is 2
