about: >
  A keeper answers a pop, and crashes before the worker's node has the job. The worker got the item all the same.

cluster:
  nodes: a b

timeline:
  - 2s put a color red
  - 8s drop every sync-message a -> b
  - 8s drop every push a -> b
  - 8s drop every step a -> b
  - 8s redis a MULTI and HSET job f v and RPUSH jobs job and EXEC
  - 9s redis b LMOVE jobs running LEFT RIGHT and EXISTS <item> is IOERR
  - 10s crash a
  - 20s heal
  - 20s restart a
  - 30s redis b LPOP running and EXISTS <item> is 1
