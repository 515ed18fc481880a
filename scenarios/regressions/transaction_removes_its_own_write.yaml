about: >
  A transaction writes a field and deletes its key, so it leaves no row. A concurrent, earlier write of that field stays, and the judge
  must accept that. Found by seed 8250937.

cluster:
  nodes: a b

timeline:
  - 600ms put a z 1
  - 900ms isolate a
  - 1s    redis b HSET k cell 1
  - 1.02s redis a MULTI and HSET k cell 2 and DEL k and EXEC
  - 2s    heal
  - 4s    redis a HGET k cell is 1
