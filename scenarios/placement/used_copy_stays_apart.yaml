about: >
  A restored copy of a cluster has been run by an earlier release: its nodes know each other, while its partitions
  remember the original cluster. Its deletes never reach the original.

cluster:
  nodes: a b
  later: x y
  config:
    placement: =4x2

timeline:
  - 4s put a precious gold ack=majority
  - 6s copy a x y acquainted
  - 21s expect get y precious is gold
  - 22s delete y precious expect 204
  - 26s expect get x precious is absent
  - 27s stop workload

check:
  - get everywhere precious is gold
