about: >
  Node a has missed two writes, so it asks its peer before it stores the writes of a transaction. The checks must accept that they
  take effect later. Found by seed 103 of random-queues.
seed: 2

cluster:
  nodes: [a, b]

timeline:
  - 1s redis b MULTI and HSET jv11 f v and RPUSH k jv11 and EXEC
  - 1s stop a
  - 1s redis b MULTI and HSET jv39 f v and RPUSH k jv39 and EXEC
  - 1.01s restart a
  - 1.01s redis a MULTI and GETSET s54 v55 and RPUSH q54 v55 and EXEC
