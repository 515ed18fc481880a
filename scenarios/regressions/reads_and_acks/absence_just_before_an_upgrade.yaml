about: >
  A node that is cut off takes a key for absent, and restarts in the same instant in which the link returns. `ABSENT` must judge that answer
  by the peers that the old process could reach.
seed: 1307

cluster: { nodes: a b }

timeline:
  - 0s downgrade a
  - 0s cut b -> a
  - 100ms redis b HSET h x 1
  - 100ms put b k2 v1
  - 580ms apply a put k2 x701 if=read
