about: >
  An item outlives the only disk with its job. Its queue waits while that member may return, and goes on a minute after its removal.
  An empty replica seemed to expect the lost write for ever, so the pop failed and its item was gone.

cluster:
  nodes: a b c
  config: { placement: [j=1x2] }

timeline:
  - 2s put a color red
  - 8s drop every sync-message b -> c
  - 8s drop every push b -> c
  - 8s drop every step b -> c
  - 8s redis b MULTI and HSET job f v and RPUSH queue job and EXEC
  - 10s crash b
  - 75s redis a LPOP queue is LOADING
  - 110s remove b
  - 190s redis a LPOP queue is job
