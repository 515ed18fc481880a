about: >
  A node leaves while it carries out the pop of another node. It must send the answer first, because the item is gone already.
seed: 8

cluster:
  nodes: [a, b]

timeline:
  - 9.011s redis a ZRANGE k 0 -1 WITHSCORES
  - 9.012s redis a MULTI and ZRANK k m8 and DEL k and ZINCRBY k 4 cell and ZINCRBY k 8 cell and EXEC
  - 9.016s redis a ZPOPMIN k
  - 9.029s redis b ZPOPMIN k
  - 9.039s leave a
