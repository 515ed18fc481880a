about: >
  An item is moved within its list and then popped, while a DEL removes its old row at the node of the waiting client. The checks
  must not take that DEL for the pop. Found by seed 8012028.
seed: 2

cluster:
  nodes: [a, b]

timeline:
  - 2s set delay 1ms..60ms
  - 3s redis a BLPOP k 1
  - 3s redis b XADD k "*" f v2
  - 3.61s redis b BLPOP k 1
  - 3.65s redis b MULTI and RPOP k and RPUSH k p v6 and HGETALL k and EXEC
  - 3.65s delete a k
  - 3.675s redis b DEL k
  - 3.78s redis a LMOVE k k LEFT RIGHT
