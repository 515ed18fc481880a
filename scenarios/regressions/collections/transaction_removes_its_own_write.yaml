about: >
  A transaction writes a field and deletes its key, so it leaves no row. A concurrent, earlier write of that field stays, and the judge
  must accept that. Found by seed 8250937.

cluster:
  nodes: a b

timeline:
  - 3.6s put a z 1
  - 3.9s isolate a
  - 4s redis b HSET k cell 1
  - 4.02s redis a MULTI and HSET k cell 2 and DEL k and EXEC
  - 5s heal
  - 7s redis a HGET k cell is 1
