about: >
  Redis keys with NUL bytes are no elements of the hash whose name they begin with.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET k x 1
  - 3s redis a SET "k\u0000hy" 2
  - 3s redis a SET "k\u0000\u0001hz" 3
  - 3s redis a HSET k/. x 4
  - 4s redis b HGETALL k is "x 1"
  - 4s redis b DBSIZE is 4
  - 5s redis b DEL k is 1
  - 6s redis a DBSIZE is 3
  - 6s redis a HGET k/. x is 4
