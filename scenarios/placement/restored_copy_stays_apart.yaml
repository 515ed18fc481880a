about: >
  A backup is restored on two new nodes, whose seed nodes name only each other. They serve its data at once, and
  their deletes never reach the original cluster.

cluster:
  nodes: a b
  later: x y
  config:
    placement: =4x2

timeline:
  - 4s put a precious gold ack=majority
  - 6s copy a x y
  - 8s expect get y precious is gold
  - 9s delete y precious expect 204
  - 13s expect get x precious is absent
  - 14s stop workload

check:
  - get everywhere precious is gold
