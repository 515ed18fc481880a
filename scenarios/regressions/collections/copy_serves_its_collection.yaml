about: >
  Copies of a disk form a cluster of their own, and answer from their own rows. The disks of the first cluster say nothing about these answers.

cluster: { nodes: a b, later: x y }

timeline:
  - 4s redis a HSET h x 1
  - 6s copy a x y acquainted
  - 21s redis y HGETALL h
