about: >
  Each node is down in turn. The others hand out the next job, and no job returns.

cluster:
  nodes: a b c

timeline:
  - 3s redis a RPUSH jobs 1 2 3 4
  - 4s crash a
  - 8s redis b LPOP jobs is 1
  - 9s restart a
  - 12s crash b
  - 16s redis c LPOP jobs is 2
  - 17s restart b
  - 20s crash c
  - 24s redis a LMOVE jobs active LEFT RIGHT is 3
  - 25s restart c
  - 28s redis c LRANGE jobs 0 -1 is 4
  - 28s redis c LRANGE active 0 -1 is 3
